import { type Clock, describeError, type Instant, invariant, type Logger, type Rng } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { KubeClient } from "../client/client.ts";
import { KubeError } from "../client/error.ts";
import { Informer } from "../informer/informer.ts";
import { isSeen } from "../informer/plan.ts";
import { keyOf } from "../object.ts";
import { RESOURCES } from "../resource.ts";
import type { Lease } from "../well-known.ts";
import {
  ELECTION_TIMES,
  emptyLease,
  planElection,
  planRelease,
  successorOf,
  withContent,
  type ElectionTimes,
  type SeenLease,
} from "./plan.ts";

export interface LeaderElectorOptions {
  readonly client: KubeClient;
  readonly namespace: string;
  /** The name of the Lease. All replicas use the same one. */
  readonly name: string;
  /** Must be unique among the candidates and across restarts, for example the pod's name and UID. */
  readonly identity: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly times?: Partial<ElectionTimes>;
  /**
   * Returns whether this process would fail together with the component that it must recover. Such a leader requests a
   * successor, and {@link LeaderElector.relieved} resolves when one volunteers. Called on every attempt. Default: false.
   */
  readonly isMisplaced?: () => boolean;
  /**
   * Called when the Lease was not renewed in time or has another holder. Another replica may lead after `remainingMs`,
   * which can be 0. By then the callback must have stopped all of the leader's work, or exited the process.
   */
  readonly onLost: (error: Error, remainingMs?: number) => void;
  /** The API has responded, or has delivered a renewal. While it is reachable, that happens about once per renewal. */
  readonly onAnswer?: () => void;
}

/** A standby reads the Lease itself when its watch has delivered nothing for this many renewal periods. */
const OVERDUE = 1.5;

/**
 * Elects one of several candidates through a Lease. The leader renews it with one write. A standby watches it, and polls only
 * while a renewal is overdue. A stale watch cannot cause two leaders, because every write names the version that was seen.
 */
export class LeaderElector {
  readonly #options: LeaderElectorOptions;
  readonly #times: Required<ElectionTimes>;
  readonly #logger: Logger;
  readonly #stop = new AbortController();
  readonly #elected = Promise.withResolvers<void>();
  readonly #relieved = Promise.withResolvers<void>();
  readonly #informer: Informer<Lease>;
  /** Ends a standby's pause, after a watch event or a stop. */
  #wake = new AbortController();
  #running: Promise<void> | undefined;
  #seen: SeenLease | undefined;
  #watched: Lease | undefined;
  /** The start time of the last successful renewal. Undefined until this candidate is elected. */
  #renewedAt: Instant | undefined;
  #watchdog: NodeJS.Timeout | undefined;
  #isStopped = false;
  #hasLost = false;

  constructor(options: LeaderElectorOptions) {
    this.#options = options;
    const times = { ...ELECTION_TIMES, ...options.times };
    this.#times = { ...times, renewMs: times.renewMs ?? times.retryMs };
    const { leaseMs, renewDeadlineMs, retryMs, renewMs } = this.#times;
    invariant(leaseMs > renewDeadlineMs, "a leader gives up before another takes over");
    // One period, a call that times out, and time for another call.
    invariant(
      renewDeadlineMs > renewMs + callTimeoutMs(this.#times) + retryMs / 2,
      "a leader survives one call that is lost",
    );
    this.#logger = options.logger.child({ lease: options.name });
    this.#elected.promise.catch(() => {});
    const { client, namespace, name, clock, rng } = options;
    const selection = { namespace, fieldSelector: `metadata.name=${name}` };
    this.#informer = new Informer({
      client,
      resource: RESOURCES.lease,
      selection,
      clock,
      rng,
      logger: this.#logger,
    });
    this.#informer.store.onChange(() => this.#wake.abort());
  }

  /** The name of the Lease. */
  get name(): string {
    return this.#options.name;
  }

  get isLeader(): boolean {
    return !this.#isStopped && this.#renewedAt !== undefined && this.#ageMs() < this.#times.renewDeadlineMs;
  }

  /** Whether this candidate has lost the Lease, as opposed to giving it up. */
  get hasLost(): boolean {
    return this.#hasLost;
  }

  /** Whether this candidate has seen another one hold the Lease, and waits for it. */
  get isStandby(): boolean {
    const holder = this.#seen?.lease.spec?.holderIdentity ?? "";
    return holder !== "" && holder !== this.#options.identity;
  }

  /** False once this candidate has stopped leading. */
  get isHealthy(): boolean {
    return this.#renewedAt === undefined || this.isLeader;
  }

  /** Resolves when this candidate becomes the leader. Rejects if it is stopped before that. */
  elected(): Promise<void> {
    return this.#elected.promise;
  }

  /** Resolves when a better-placed candidate has volunteered as successor and waits for this leader to {@link stop}. */
  relieved(): Promise<void> {
    return this.#relieved.promise;
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /**
   * Hands the Lease to the successor or releases it, so that other candidates need not wait for it to expire. Call it after all
   * of the leader's work has stopped.
   */
  async stop(): Promise<void> {
    const wasLeader = this.isLeader;
    this.#isStopped = true;
    clearTimeout(this.#watchdog);
    const reason = new Error("the candidate was stopped");
    this.#elected.reject(reason);
    this.#stop.abort(reason);
    this.#wake.abort();
    await this.#running;
    if (wasLeader) await this.#release();
  }

  async #run(): Promise<void> {
    const { clock } = this.#options;
    const { retryMs, renewMs } = this.#times;
    const { signal } = this.#stop;
    while (!this.#isStopped) {
      const startedAt = clock.now();
      this.#wake = new AbortController();
      await this.#attempt().catch((error: unknown) => {
        if (!this.#isStopped) this.#logger.warn("cannot renew the lease", { error: describeError(error) });
      });
      if (this.#isStopped) break;
      if (this.#renewedAt === undefined) {
        if (this.isStandby) this.#informer.start();
        await delay(this.#standbyPauseMs(), this.#wake.signal).catch(() => {});
      } else {
        await this.#informer.stop();
        const periodMs = this.#renewedAt >= startedAt ? renewMs : retryMs;
        await delay(Math.max(0, startedAt + periodMs - clock.now()), signal).catch(() => {});
      }
    }
    await this.#informer.stop();
  }

  #standbyPauseMs(): number {
    const { clock, rng } = this.#options;
    const { leaseMs, retryMs } = this.#times;
    // Up to 20% jitter, so that candidates do not keep colliding.
    const pollMs = Math.max(this.#untilOverdueMs(), retryMs * (1 + rng.fraction() / 5));
    const expiryMs = this.#seen ? this.#seen.seenAt + leaseMs - clock.now() : 0;
    return expiryMs > 0 ? Math.min(pollMs, Math.ceil(expiryMs)) : pollMs;
  }

  #untilOverdueMs(): number {
    return this.#seen ? this.#seen.seenAt + OVERDUE * this.#times.renewMs - this.#options.clock.now() : 0;
  }

  /** Takes a newer version from the watch, or reads the Lease if a renewal is overdue. */
  async #refresh(call: { signal: AbortSignal; timeoutMs: number }): Promise<void> {
    const { client, namespace, name } = this.#options;
    const watched = this.#informer.store.get(keyOf({ namespace, name }));
    const known = this.#seen?.lease.metadata.resourceVersion;
    // Each event counts once. After a restore, the watch's last version can stay above the API's.
    const isEvent = watched !== undefined && watched !== this.#watched;
    this.#watched = watched;
    if (isEvent && !isSeen(watched.metadata.resourceVersion, known)) this.#observe(watched);
    else if (this.#untilOverdueMs() <= 0)
      this.#observe(await client.find(RESOURCES.lease, { namespace, name }, call));
  }

  async #attempt(): Promise<void> {
    const { client, namespace, name, identity, isMisplaced, clock } = this.#options;
    const { leaseMs } = this.#times;
    const call = { signal: this.#stop.signal, timeoutMs: callTimeoutMs(this.#times) };
    const startedAt = clock.now();
    // The leader uses the Lease that it last wrote. If that is out of date, the write fails with a conflict.
    if (this.#renewedAt === undefined) await this.#refresh(call);
    const candidate = { identity, isMisplaced: isMisplaced?.() === true };
    const action = planElection(
      this.#seen,
      candidate,
      { at: clock.now(), wallTime: clock.wallTime() },
      leaseMs,
    );
    if (action.kind === "wait") return;
    try {
      const lease = withContent(this.#seen?.lease ?? emptyLease(namespace, name), action);
      const verb = action.kind === "create" ? "create" : "replace";
      const written = await client[verb](RESOURCES.lease, lease, call);
      // An offer is not a renewal, so it must not restart the expiry timer.
      this.#observe(written, action.kind === "offer" ? this.#seen?.seenAt : undefined);
    } catch (error) {
      if (!(error instanceof KubeError && (error.isConflict || error.isNotFound))) throw error;
      return await this.#handleConflict(error, call);
    }
    if (action.kind === "offer") return this.#logger.info("joined the leader election", { identity });
    this.#renewed(startedAt);
    if (action.successor) this.#relieved.resolve();
  }

  /** Rereads the Lease after another client has changed it. A leader gives up if it is no longer the holder. */
  async #handleConflict(error: KubeError, call: { signal: AbortSignal; timeoutMs: number }): Promise<void> {
    const { client, namespace, name, identity } = this.#options;
    this.#observe(await client.find(RESOURCES.lease, { namespace, name }, call));
    const holder = this.#seen?.lease.spec?.holderIdentity;
    if (this.#renewedAt !== undefined && holder !== identity)
      this.#lose(
        new Error(`the lease ${name} is now held by ${holder || "no candidate"}`, { cause: error }),
        0,
      );
  }

  #observe(lease: Lease | undefined, seenAt = this.#options.clock.now()): void {
    this.#options.onAnswer?.();
    const isNew = lease?.metadata.resourceVersion !== this.#seen?.lease.metadata.resourceVersion;
    if (lease === undefined) this.#seen = undefined;
    else if (isNew || this.#seen === undefined) this.#seen = { lease, seenAt };
  }

  #renewed(startedAt: Instant): void {
    if (this.#isStopped) return;
    const { renewDeadlineMs } = this.#times;
    const isFirst = this.#renewedAt === undefined;
    // A response that arrives after the renewal deadline does not count.
    if (!isFirst && this.#ageMs() >= renewDeadlineMs) return this.#expire();
    this.#renewedAt = startedAt;
    clearTimeout(this.#watchdog);
    this.#watchdog = setTimeout(() => this.#expire(), Math.max(0, renewDeadlineMs - this.#ageMs()));
    if (!isFirst) return;
    this.#logger.info("became the leader", { identity: this.#options.identity });
    this.#elected.resolve();
  }

  #expire(): void {
    const seconds = this.#times.renewDeadlineMs / 1000;
    const remainingMs = Math.max(0, this.#times.leaseMs - this.#ageMs());
    this.#lose(
      new Error(`the lease ${this.#options.name} could not be renewed for ${seconds} s`),
      remainingMs,
    );
  }

  #lose(error: Error, remainingMs: number): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    clearTimeout(this.#watchdog);
    this.#hasLost = true;
    this.#stop.abort(error);
    this.#logger.error("lost leadership", { error: describeError(error) });
    this.#options.onLost(error, remainingMs);
  }

  async #release(): Promise<void> {
    const { client, clock, namespace, name, identity } = this.#options;
    const call = { timeoutMs: client.timeouts.ms(3000) };
    const release = async (lease: Lease | undefined): Promise<void> => {
      if (lease?.spec?.holderIdentity !== identity) return;
      const released = planRelease(lease, clock.wallTime(), this.#times.leaseMs);
      await client.replace(RESOURCES.lease, withContent(lease, released), call);
      this.#logger.info("released the lease", { to: successorOf(lease) ?? "" });
    };
    await release(this.#seen?.lease)
      .catch(async (error: unknown) => {
        if (!(error instanceof KubeError && error.isConflict)) throw error;
        // A renewal that was aborted by the stop may still have been stored.
        await release(await client.find(RESOURCES.lease, { namespace, name }, call));
      })
      .catch((error: unknown) =>
        this.#logger.warn("could not release the lease", { error: describeError(error) }),
      );
  }

  #ageMs(): number {
    return this.#options.clock.now() - (this.#renewedAt ?? 0);
  }
}

function callTimeoutMs({ retryMs, renewDeadlineMs }: ElectionTimes): number {
  return Math.max(retryMs, renewDeadlineMs / 2);
}
