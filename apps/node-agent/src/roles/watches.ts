import { NAMESPACE } from "@cluster-os/api";
import { Informer, type KubeClient, type KubeObject, type Resource } from "@cluster-os/kube";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import type { BackoffPolicy, Clock, Logger, Rng } from "@cluster-os/std";
import type { RoleApi, Watched } from "./role.ts";

/** A node that was cut off must soon learn where slurmctld runs, and a new node's agent may start before its RBAC rules exist. */
const BACKOFF: BackoffPolicy = { initialMs: 100, maxMs: 5000, factor: 2 };

export interface WatchOptions {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** The watches of all roles. Each new client certificate means a new client, to which they all move. */
export class Watches implements Pick<RoleApi, "watch" | "watchAll">, Disposable {
  readonly #options: WatchOptions;
  readonly #watches = new Map<
    string,
    Watched<unknown> & Pick<Watch<KubeObject, unknown>, "connect" | "stop">
  >();
  #client: KubeClient | undefined;

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  watch<T extends KubeObject>(resource: Resource<T>, name: string): Watched<T | undefined> {
    return this.#share(resource, name, (objects) => objects[0]);
  }

  watchAll<T extends KubeObject>(resource: Resource<T>): Watched<readonly T[]> {
    return this.#share(resource, undefined, (objects) => objects);
  }

  connect(client: KubeClient): void {
    this.#client = client;
    for (const watch of this.#watches.values()) watch.connect(client);
  }

  [Symbol.dispose](): void {
    this.#client = undefined;
    for (const watch of this.#watches.values()) watch.stop();
  }

  #share<T extends KubeObject, Value>(
    resource: Resource<T>,
    name: string | undefined,
    select: (objects: readonly T[]) => Value,
  ): Watched<Value> {
    const key = JSON.stringify([resource.group, resource.plural, name]);
    const existing = this.#watches.get(key);
    if (existing) return existing as Watched<Value>;
    const watch = new Watch(resource, name, select, this.#options);
    this.#watches.set(key, watch);
    if (this.#client) watch.connect(this.#client);
    return watch;
  }
}

class Watch<T extends KubeObject, Value> implements Watched<Value> {
  readonly #resource: Resource<T>;
  readonly #name: string | undefined;
  readonly #select: (objects: readonly T[]) => Value;
  readonly #options: WatchOptions;
  #informer: Informer<T> | undefined;
  /** What an earlier client saw. It is served until the current one has synced. */
  #previous: readonly T[] | undefined;
  #wasDenied = false;
  readonly #changes = new Notifier();
  readonly changed: Trigger = this.#changes.trigger;

  constructor(
    resource: Resource<T>,
    name: string | undefined,
    select: (objects: readonly T[]) => Value,
    options: WatchOptions,
  ) {
    this.#resource = resource;
    this.#name = name;
    this.#select = select;
    this.#options = options;
  }

  get hasSynced(): boolean {
    return this.#informer?.hasSynced === true || this.#previous !== undefined;
  }

  get isDenied(): boolean {
    return this.#wasDenied && !this.hasSynced;
  }

  get value(): Value {
    return this.#select(this.#objects() ?? []);
  }

  connect(client: KubeClient): void {
    this.#previous = this.#objects();
    this.stop();
    const resource = this.#resource;
    this.#informer = new Informer<T>({
      ...this.#options,
      client,
      resource,
      selection: {
        ...(resource.namespaced && { namespace: NAMESPACE }),
        ...(this.#name !== undefined && { fieldSelector: `metadata.name=${this.#name}` }),
      },
      backoff: BACKOFF,
      metrics: {
        listed: () => {},
        missed: () => {},
        failed: (_, error) => {
          if (this.#wasDenied || !(error.isForbidden || error.isNotFound)) return;
          this.#wasDenied = true;
          this.#changes.notify();
        },
      },
    });
    this.#informer.changed(this.#changes.notify);
    this.#informer.start();
  }

  stop(): void {
    void this.#informer?.stop();
  }

  #objects(): readonly T[] | undefined {
    return this.#informer?.hasSynced ? this.#informer.store.list() : this.#previous;
  }
}
