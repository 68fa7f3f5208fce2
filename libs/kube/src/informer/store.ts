import { keyOf, type KubeObject } from "../object.ts";

/** A change of an object. For a deletion, `object` is the last known state. */
export type Change<T> =
  | { readonly kind: "added"; readonly object: T }
  | { readonly kind: "updated"; readonly object: T; readonly previous: T }
  | { readonly kind: "deleted"; readonly object: T };

export type ChangeHandler<T> = (change: Change<T>) => void;

/** Functions, by index name, that return the values under which an object is indexed, such as a pod's node name. */
export type Indexers<T> = Readonly<Record<string, (object: T) => readonly string[]>>;

export interface StoreOptions<T> {
  readonly indexers?: Indexers<T>;
  /** Called when a handler throws. The other handlers still receive the change. */
  readonly onHandlerError: (error: unknown) => void;
}

/** An informer's cache of objects, by key ("namespace/name"). The objects are shared and must not be modified. */
export class Store<T extends KubeObject> {
  readonly #objects = new Map<string, T>();
  readonly #indexers: Indexers<T>;
  /** Index name -> indexed value -> object keys. */
  readonly #indexes = new Map<string, Map<string, Set<string>>>();
  readonly #handlers = new Set<ChangeHandler<T>>();
  readonly #onHandlerError: (error: unknown) => void;
  #hasSynced = false;

  constructor({ indexers = {}, onHandlerError }: StoreOptions<T>) {
    this.#indexers = indexers;
    this.#onHandlerError = onHandlerError;
    for (const name of Object.keys(indexers)) this.#indexes.set(name, new Map());
  }

  /** Whether the first list has been stored. Until then, an object that is missing here may still exist. */
  get hasSynced(): boolean {
    return this.#hasSynced;
  }

  get size(): number {
    return this.#objects.size;
  }

  get(key: string): T | undefined {
    return this.#objects.get(key);
  }

  list(): readonly T[] {
    return [...this.#objects.values()];
  }

  /** Returns the objects for which the indexer `name` returned `value`. */
  byIndex(name: string, value: string): readonly T[] {
    const index = this.#indexes.get(name);
    if (index === undefined) throw new RangeError(`the store has no index "${name}"`);
    return [...(index.get(value) ?? [])].map((key) => this.#objects.get(key) as T);
  }

  /** Calls `handler` now for each stored object, and then for each change. Returns a function that unsubscribes. */
  onChange(handler: ChangeHandler<T>): () => void {
    this.#handlers.add(handler);
    for (const object of this.#objects.values()) this.#notify(handler, { kind: "added", object });
    return () => void this.#handlers.delete(handler);
  }

  /** Adds or updates an object. Returns false, and does nothing, if this version is already stored. */
  put(object: T): boolean {
    const key = keyOf(object.metadata);
    const previous = this.#objects.get(key);
    if (previous !== undefined && isSame(previous, object)) return false;
    // A different UID means that the object was deleted and recreated, even if the deletion was not observed.
    const isRecreated = previous !== undefined && previous.metadata.uid !== object.metadata.uid;
    if (isRecreated) this.delete(key, previous);
    this.#objects.set(key, object);
    this.#index(key, previous, object);
    if (previous === undefined || isRecreated) this.#notifyAll({ kind: "added", object });
    else this.#notifyAll({ kind: "updated", object, previous });
    return true;
  }

  /** Removes an object. `last` is its final state as reported by the API. */
  delete(key: string, last?: T): boolean {
    const previous = this.#objects.get(key);
    if (previous === undefined) return false;
    this.#objects.delete(key);
    this.#index(key, previous, undefined);
    this.#notifyAll({ kind: "deleted", object: last ?? previous });
    return true;
  }

  /** Replaces the store's contents with `objects`. Returns the number of changes. */
  replace(objects: readonly T[]): number {
    const keys = new Set(objects.map(({ metadata }) => keyOf(metadata)));
    const gone = [...this.#objects.keys()].filter((key) => !keys.has(key));
    const changes = gone.filter((key) => this.delete(key)).length;
    return changes + objects.filter((object) => this.put(object)).length;
  }

  markSynced(): void {
    this.#hasSynced = true;
  }

  #index(key: string, previous: T | undefined, object: T | undefined): void {
    for (const [name, values] of Object.entries(this.#indexers)) {
      const index = this.#indexes.get(name) as Map<string, Set<string>>;
      for (const value of previous === undefined ? [] : values(previous)) {
        index.get(value)?.delete(key);
        if (index.get(value)?.size === 0) index.delete(value);
      }
      for (const value of object === undefined ? [] : values(object))
        index.set(value, (index.get(value) ?? new Set()).add(key));
    }
  }

  #notifyAll(change: Change<T>): void {
    for (const handler of this.#handlers) this.#notify(handler, change);
  }

  #notify(handler: ChangeHandler<T>, change: Change<T>): void {
    try {
      handler(change);
    } catch (error) {
      this.#onHandlerError(error);
    }
  }
}

function isSame(left: KubeObject, right: KubeObject): boolean {
  return (
    left.metadata.uid === right.metadata.uid &&
    left.metadata.resourceVersion !== undefined &&
    left.metadata.resourceVersion === right.metadata.resourceVersion
  );
}
