/**
 * Parses each resource version of an object once. A watch returns the same object until its resource version changes, so the
 * object is the cache key.
 */
export function parsedOnce<T extends object, Parsed>(
  parse: (object: T) => Parsed,
): (object: T | undefined) => Parsed | undefined {
  const cache = new WeakMap<T, Parsed>();
  return (object) => {
    if (object === undefined) return undefined;
    if (!cache.has(object)) cache.set(object, parse(object));
    return cache.get(object);
  };
}
