import { keyOf, type KubeObject } from "../object.ts";
import { apiVersionOf, type Resource } from "../resource.ts";
import type { Informer } from "./informer.ts";
import type { Change } from "./store.ts";

/** Returns whether a change is relevant. */
export type Predicate<T extends KubeObject> = (change: Change<T>) => boolean;

/** Creates a predicate that filters only updates. Additions and deletions always pass. */
function onUpdate<T extends KubeObject>(differs: (object: T, previous: T) => boolean): Predicate<T> {
  return (change) => change.kind !== "updated" || differs(change.object, change.previous);
}

const isDifferent = (left: unknown, right: unknown): boolean =>
  JSON.stringify(left) !== JSON.stringify(right);

/** Passes when the spec has changed. Changes of status and metadata do not increment the generation. */
export const generationChanged: Predicate<KubeObject> = onUpdate(
  (object, previous) => object.metadata.generation !== previous.metadata.generation,
);
export const labelsChanged: Predicate<KubeObject> = onUpdate((object, previous) =>
  isDifferent(object.metadata.labels, previous.metadata.labels),
);
export const annotationsChanged: Predicate<KubeObject> = onUpdate((object, previous) =>
  isDifferent(object.metadata.annotations, previous.metadata.annotations),
);
/** Passes when the object gets a deletionTimestamp: it was deleted, but still has finalizers. */
export const deletionStarted: Predicate<KubeObject> = onUpdate(
  (object, previous) =>
    object.metadata.deletionTimestamp !== undefined && previous.metadata.deletionTimestamp === undefined,
);

export function anyOf<T extends KubeObject>(...predicates: readonly Predicate<T>[]): Predicate<T> {
  return (change) => predicates.some((predicate) => predicate(change));
}

/** Maps a changed object to the keys to reconcile. */
export type Mapper<T extends KubeObject> = (object: T) => readonly string[];

/** The object's own key. */
export const ownKey: Mapper<KubeObject> = ({ metadata }) => [keyOf(metadata)];

/** Maps an object to the key of its controlling owner, if that is of the resource `owner`. */
export function controllerKey(owner: Resource<KubeObject>): Mapper<KubeObject> {
  return ({ metadata }) =>
    (metadata.ownerReferences ?? [])
      .filter(({ apiVersion, kind, controller }) => {
        return controller === true && kind === owner.kind && apiVersion === apiVersionOf(owner);
      })
      .map(({ name }) => keyOf({ name, namespace: owner.namespaced ? metadata.namespace : undefined }));
}

export interface Enqueuer {
  enqueue(key: string): void;
}

export interface FeedOptions<T extends KubeObject> {
  /** Filters the changes. Default: all pass. */
  readonly when?: Predicate<T>;
  /** Maps a change to keys. Default: the object's own key. */
  readonly map?: Mapper<T>;
}

/** Enqueues the keys of the informer's changes in `target`. Returns a function that unsubscribes. */
export function feed<T extends KubeObject>(
  informer: Pick<Informer<T>, "store">,
  target: Enqueuer,
  { when = () => true, map = ownKey }: FeedOptions<T> = {},
): () => void {
  return informer.store.onChange((change) => {
    if (!when(change)) return;
    // Also enqueue the keys of the previous version: a former owner, for example, must notice that it lost the object.
    const before = change.kind === "updated" ? map(change.previous) : [];
    for (const key of new Set([...before, ...map(change.object)])) target.enqueue(key);
  });
}
