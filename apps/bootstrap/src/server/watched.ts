import { isDeepStrictEqual } from "node:util";
import {
  Informer,
  type InformerOptions,
  type KubeClient,
  type KubeObject,
  type ObjectName,
  type Resource,
} from "@cluster-os/kube";
import { Notifier, type Trigger } from "@cluster-os/reconcile";

export type WatchContext = Pick<InformerOptions<KubeObject>, "clock" | "rng" | "logger">;
type WatchedOptions<T extends KubeObject> = Omit<InformerOptions<T>, "client" | "backoff">;

/** Reads go to the API while a watch is down, so a long backoff would not spare the server. */
const BACKOFF = { initialMs: 100, maxMs: 10_000, factor: 2 };

/**
 * Objects that are read from an informer while it is current, and from the API otherwise. A watch that is stopped, forbidden
 * or failing therefore costs requests, but delays nothing. The cache lags behind this process's own writes.
 */
export class Watched<T extends KubeObject> {
  readonly #options: WatchedOptions<T>;
  readonly #changes = new Notifier();
  #running: { readonly client: KubeClient; readonly informer: Informer<T> } | undefined;
  #revision = 0;
  /** Fires after the retained part of an object has changed. */
  readonly changed: Trigger = this.#changes.trigger;

  constructor(options: WatchedOptions<T>) {
    this.#options = options;
  }

  /** Does nothing if it already watches with this client. */
  start(client: KubeClient): void {
    if (this.#running?.client === client) return;
    this.stop();
    const informer = new Informer({ ...this.#options, client, backoff: BACKOFF });
    this.#running = { client, informer };
    this.#revision += 1;
    informer.store.onChange((change) => {
      if (change.kind === "updated" && hasSameContent(change.object, change.previous)) return;
      this.#revision += 1;
      this.#changes.notify();
    });
    informer.start();
  }

  /** Stops the watch and frees the cache. */
  stop(): void {
    void this.#running?.informer.stop();
    this.#running = undefined;
  }

  /** Equal values mean that nothing has changed. Without a current cache, no two values are equal. */
  get revision(): unknown {
    return this.#running?.informer.isCurrent ? this.#revision : Symbol("unknown");
  }

  /** Undefined without a current cache. */
  get cached(): readonly T[] | undefined {
    return this.#running?.informer.isCurrent ? this.#running.informer.store.list() : undefined;
  }

  async list(kube: KubeClient, signal?: AbortSignal): Promise<readonly T[]> {
    const { resource, selection } = this.#options;
    return this.cached ?? (await kube.list(resource, { ...selection, signal })).items;
  }
}

/** One watched object. */
export class WatchedObject<T extends KubeObject> extends Watched<T> {
  readonly #resource: Resource<T>;
  readonly #name: ObjectName;

  constructor(options: Omit<WatchedOptions<T>, "selection">, name: ObjectName) {
    const selection = { namespace: name.namespace, fieldSelector: `metadata.name=${name.name}` };
    super({ ...options, selection });
    this.#resource = options.resource;
    this.#name = name;
  }

  async find(kube: KubeClient, signal?: AbortSignal): Promise<T | undefined> {
    const { cached } = this;
    return cached ? cached[0] : kube.find(this.#resource, this.#name, { signal });
  }
}

/** The metadata that identifies an object and its version. */
export function identityOf<T extends KubeObject>({ apiVersion, kind, metadata }: T): KubeObject {
  const { labels: _labels, annotations: _annotations, ownerReferences: _owners, ...rest } = metadata;
  return { apiVersion, kind, metadata: rest };
}

function hasSameContent(left: KubeObject, right: KubeObject): boolean {
  const content = (object: KubeObject): unknown => ({
    ...object,
    metadata: { ...object.metadata, resourceVersion: "" },
  });
  return isDeepStrictEqual(content(left), content(right));
}
