import {
  type BackoffPolicy,
  type Clock,
  describeError,
  type Instant,
  type Logger,
  type Rng,
} from "@cluster-os/std";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { delay } from "@cluster-os/std/drivers";
import type { KubeClient, Selection } from "../client/client.ts";
import { KubeError } from "../client/error.ts";
import { keyOf, type KubeObject } from "../object.ts";
import type { Resource } from "../resource.ts";
import { type InformerAction, BACKOFF, type ActionResult, isSeen, planNext, STALE_LISTS } from "./plan.ts";
import { type Indexers, Store } from "./store.ts";
import { WatchGroup, type WatchGroupMember } from "./watch-group.ts";

/** Callbacks for an informer's metrics. */
export interface InformerMetrics {
  /** A full list succeeded. */
  listed(resource: string): void;
  /** A list or a watch failed. */
  failed(resource: string, error: KubeError): void;
  /** An audit found `count` differences, which means that events were missed. */
  missed(resource: string, count: number): void;
}

export interface InformerOptions<T extends KubeObject> {
  readonly client: KubeClient;
  readonly resource: Resource<T>;
  readonly selection?: Selection;
  readonly indexers?: Indexers<T>;
  /**
   * Retains `metadata.managedFields`, which {@link isApplied} needs. They are dropped by default, because they often use more
   * memory than the rest of the object.
   */
  readonly keepManagedFields?: boolean;
  /**
   * Trims an object before it is cached. The result must include the metadata, which identifies the version. Default: the whole
   * object. With a thousand objects, unused fields can exhaust the process's memory.
   */
  readonly keep?: (object: T) => T;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics?: InformerMetrics;
  /** Items per list page. Default 500. Use fewer for large objects, because a page is first buffered as text. */
  readonly pageSize?: number;
  /**
   * The duration of a watch, in milliseconds, plus up to 10% jitter. Default 20 s. This default and the next one are multiplied
   * by the client's timeout scale. Informers that set neither option share a liveness probe: only one per client uses these
   * defaults, and the watches of the others last five minutes.
   */
  readonly watchMs?: number;
  /** Fails a watch that receives no data for this many milliseconds. Must exceed {@link watchMs} plus 10%. Default 25 s. */
  readonly inactivityMs?: number;
  /** The interval between audits, in milliseconds. An audit compares the store with a list after a watch. Default 10 min. */
  readonly auditEveryMs?: number;
  /** The delay between retries after API failures. Default: from 100 ms up to 30 s. */
  readonly backoff?: BackoffPolicy;
}

/** A watch that stayed open for this long counts as successful, even without events. */
const STABLE_WATCH_MS = 5000;
/** The duration of a watch that relies on the probe of its {@link WatchGroup}. */
const LONG_WATCH_MS = 300_000;

/**
 * Keeps a {@link Store} in sync with the API. It lists once, then resumes each watch where the previous one ended. A failure
 * neither stops the informer nor resets its position.
 */
export class Informer<T extends KubeObject> implements AsyncDisposable {
  readonly store: Store<T>;
  readonly #options: InformerOptions<T>;
  readonly #logger: Logger;
  readonly #stop = new AbortController();
  readonly #synced = Promise.withResolvers<void>();
  readonly #changes = new Notifier();
  readonly #member: WatchGroupMember = { restart: () => this.#restart.abort() };
  #restart = new AbortController();
  #isCurrent = false;
  #lastFailure: string | undefined;
  #running: Promise<void> | undefined;
  /** All events up to this version are in the store. */
  #version: string | undefined;
  #failures = 0;
  #auditAt: Instant;

  constructor(options: InformerOptions<T>) {
    const { resource, indexers, clock, logger } = options;
    this.#options = options;
    this.#logger = logger.child({ resource: resource.plural });
    this.#auditAt = clock.now() + this.#jittered(options.auditEveryMs ?? 600_000);
    this.store = new Store<T>({
      ...(indexers !== undefined && { indexers }),
      onHandlerError: (error) =>
        this.#logger.error("a watch event handler failed", { error: describeError(error) }),
    });
    this.store.onChange(() => {
      if (this.hasSynced) this.#changes.notify();
    });
    // There may be no waiter when the informer is stopped.
    this.#synced.promise.catch(() => {});
  }

  get resource(): Resource<T> {
    return this.#options.resource;
  }

  /** Fires after the first list, even an empty one, and after each change of the store. */
  readonly changed: Trigger = (fire) => this.#changes.trigger(fire);

  get hasSynced(): boolean {
    return this.store.hasSynced;
  }

  /** Whether the store follows the API: it has synced, and no request has failed since the last one that succeeded. */
  get isCurrent(): boolean {
    return this.#isCurrent && !this.#stop.signal.aborted;
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Resolves after the first complete list. Rejects if the informer is stopped before that. */
  synced(): Promise<void> {
    return this.#synced.promise;
  }

  async stop(): Promise<void> {
    const reason = new Error(`the informer of ${this.resource.plural} was stopped`);
    this.#synced.reject(reason);
    this.#stop.abort(reason);
    await this.#running;
    WatchGroup.of(this.#options.client).leave(this.#member, { hasTimedOut: false });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    const { client, rng, clock, backoff = BACKOFF } = this.#options;
    for (let action: InformerAction = "list"; ;) {
      const startedAt = clock.now();
      const result = await this.#execute(action);
      if (signal.aborted) return;
      if (action === "watch" && clock.now() - startedAt > STABLE_WATCH_MS) this.#failures = 0;
      const isAuditDue = clock.now() >= this.#auditAt;
      const next = planNext(action, result, { failures: this.#failures, isAuditDue, backoff }, rng);
      this.#failures = next.failures;
      if (result instanceof KubeError) this.#reportFailure(action, result, next);
      if (result === "done") this.#lastFailure = undefined;
      else {
        this.#isCurrent = false;
        const hasTimedOut = result instanceof KubeError && result.reason === "Timeout";
        WatchGroup.of(client).leave(this.#member, { hasTimedOut });
      }
      action = next.action;
      if (next.afterMs > 0) await delay(next.afterMs, signal).catch(() => {});
      if (signal.aborted) return;
    }
  }

  async #execute(action: InformerAction): Promise<ActionResult> {
    try {
      switch (action) {
        case "list":
          return await this.#list();
        case "audit":
          return await this.#audit();
        case "watch":
          return await this.#watch();
        default:
          return action satisfies never;
      }
    } catch (error) {
      if (error instanceof KubeError) return error;
      // A bug in the client must not stop the informer either.
      return new KubeError(
        `cannot ${action} ${this.resource.plural}`,
        { reason: "Unknown" },
        { cause: error },
      );
    }
  }

  async #list(): Promise<ActionResult> {
    const { objects, version } = await this.#pages({});
    // A list from a lagging server would roll the store back.
    const isStale = isSeen(version, this.#version) && version !== this.#version;
    if (isStale && this.#failures < STALE_LISTS) return "stale";
    this.store.replace(objects);
    this.#version = version;
    this.#isCurrent = true;
    this.store.markSynced();
    this.#synced.resolve();
    this.#changes.notify();
    this.#options.metrics?.listed(this.resource.plural);
    return "done";
  }

  async #audit(): Promise<ActionResult> {
    const { clock, auditEveryMs = 600_000, metrics } = this.#options;
    this.#auditAt = clock.now() + this.#jittered(auditEveryMs);
    const { objects } = await this.#pages({ resourceVersion: this.#version, resourceVersionMatch: "Exact" });
    const missed = this.store.replace(objects);
    metrics?.missed(this.resource.plural, missed);
    if (missed > 0) this.#logger.error("events were lost", { missed });
    return "done";
  }

  async #pages(at: {
    readonly resourceVersion?: string | undefined;
    readonly resourceVersionMatch?: "Exact";
  }) {
    const { client, resource, selection, pageSize = 500 } = this.#options;
    const { signal } = this.#stop;
    const objects: T[] = [];
    for (let next: string | undefined; ;) {
      // The continue token encodes the version, and the API rejects a request that has both.
      const from = next === undefined ? at : { continue: next };
      const page = await client.list(resource, { ...selection, ...from, limit: pageSize, signal });
      for (const object of page.items) objects.push(this.#trim(object));
      next = page.metadata.continue || undefined;
      if (next === undefined) return { objects, version: page.metadata.resourceVersion };
    }
  }

  async #watch(): Promise<ActionResult> {
    const restart = (this.#restart = new AbortController());
    const stop = (): void => restart.abort();
    this.#stop.signal.addEventListener("abort", stop);
    try {
      return await this.#consume(restart.signal);
    } catch (error) {
      if (!restart.signal.aborted) throw error;
      this.#isCurrent = false;
      return "done";
    } finally {
      this.#stop.signal.removeEventListener("abort", stop);
    }
  }

  #watchTimes(): { readonly watchMs: number; readonly inactivityMs: number } {
    const { client, watchMs, inactivityMs } = this.#options;
    const short = {
      watchMs: watchMs ?? client.timeouts.ms(20_000),
      inactivityMs: inactivityMs ?? client.timeouts.ms(25_000),
    };
    const isShared = watchMs === undefined && inactivityMs === undefined;
    if (!isShared || WatchGroup.of(client).join(this.#member)) return short;
    const longMs = Math.max(LONG_WATCH_MS, short.watchMs);
    return { watchMs: longMs, inactivityMs: longMs * 1.25 };
  }

  async #consume(signal: AbortSignal): Promise<ActionResult> {
    const { client, resource, selection, clock } = this.#options;
    const { watchMs, inactivityMs } = this.#watchTimes();
    const startedAt = clock.now();
    let hasReceived = false;
    const events = client.watch(resource, {
      ...selection,
      ...(this.#version !== undefined && { resourceVersion: this.#version }),
      inactivityMs,
      timeoutSeconds: Math.max(1, Math.round(this.#jittered(watchMs) / 1000)),
      allowWatchBookmarks: true,
      onOpen: () => (this.#isCurrent = true),
      signal,
    });
    for await (const { type, object } of events) {
      hasReceived = true;
      this.#failures = 0;
      const version = object.metadata.resourceVersion;
      // Events arrive in order, so one that is not newer is a duplicate.
      if (version === undefined || isSeen(version, this.#version)) continue;
      if (type === "DELETED") this.store.delete(keyOf(object.metadata), this.#trim(object));
      else if (type !== "BOOKMARK") this.store.put(this.#trim(object));
      this.#version = version;
    }
    return hasReceived || clock.now() - startedAt > 1000 ? "done" : "stalled";
  }

  #trim(object: T): T {
    const { keepManagedFields = false, keep = (all: T): T => all } = this.#options;
    if (keepManagedFields || object.metadata.managedFields === undefined) return keep(object);
    const { managedFields: _, ...metadata } = object.metadata;
    return keep({ ...object, metadata });
  }

  #jittered(ms: number): number {
    return ms * (1 + this.#options.rng.fraction() / 10);
  }

  #reportFailure(
    action: InformerAction,
    error: KubeError,
    next: { readonly failures: number; readonly afterMs: number },
  ): void {
    this.#options.metrics?.failed(this.resource.plural, error);
    const { failures, afterMs } = next;
    const fields = { act: action, failures, afterMs, error: describeError(error) };
    const level = fields.error === this.#lastFailure ? "debug" : "warn";
    this.#lastFailure = fields.error;
    if (error.isExpired) this.#logger.info("the watch is too far behind; listing again", fields);
    else this.#logger[level]("the API failed, trying again", fields);
  }
}
