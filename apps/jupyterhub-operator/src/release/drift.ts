import { isMap } from "./values.ts";

const FACTORS: Readonly<Record<string, number>> = {
  "": 1,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
};

/**
 * The paths at which `live` differs from an object of the release, without values, which can be secret. Fields that the
 * release does not set are ignored, because the API server adds many.
 */
export function differences(released: unknown, live: unknown, path = ""): readonly string[] {
  if (released === null || released === undefined) return [];
  if (Array.isArray(released)) {
    const items: readonly unknown[] = Array.isArray(live) ? live : [];
    if (items.length !== released.length) return [path];
    return released.flatMap((item, index) => differences(item, items[index], `${path}[${index}]`));
  }
  if (isMap(released)) {
    return Object.entries(released).flatMap(([key, value]) =>
      differences(value, isMap(live) ? live[key] : undefined, `${path}.${key}`),
    );
  }
  // The API server omits empty values, and rewrites quantities: 0.5 becomes 500m.
  if (released === live || (live === undefined && !released)) return [];
  return path.includes(".resources.") && quantity(released) === quantity(live) ? [] : [path];
}

function quantity(value: unknown): number {
  const [, digits, unit = ""] = /^([0-9.]+)([A-Za-z]*)$/.exec(String(value)) ?? [];
  return Math.round(Number(digits) * (FACTORS[unit] ?? Number.NaN) * 1000);
}
