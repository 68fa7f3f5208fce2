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
  type ElectionTimes,
  planElection,
  planRelease,
  type SeenLease,
  successorOf,
  withContent,
} from "./plan.ts";

export interface LeaderElectorOptions {
  readonly client: KubeClient;
  readonly namespace: string;
  /** Of the Lease: one per set of replicas. */
  readonly name: string;
  /** Unlike every other candidate's, and unlike its own of an earlier start: the pod's name and uid, for example. */
  readonly identity: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly times?: Partial<ElectionTimes>;
  /**
   * Whether this process would be lost together with what it is to mend. Such a leader looks for another candidate, and is
   * {@link LeaderElector.relieved} by it. Asked at every try. Left out: never.
   */
  readonly isMisplaced?: () => boolean;
  /**
   * The lease could not be renewed in time, or was taken: another may lead from now on, so end the process. There is no
   * other way to be sure that nothing of what leading began goes on.
   */
  readonly onLost: (error: Error) => void;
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
  /** When the last renewal that succeeded was begun. Undefined: does not lead. */
  #renewedAt: Instant | undefined;
  #watchdog: NodeJS.Timeout | undefined;
  #isOver = false;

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

  /** Of the lease. */
  get name(): string {
    return this.#options.name;
  }

  get isLeader(): boolean {
    return !this.#isOver && this.#renewedAt !== undefined && this.#ageMs() < this.#times.renewDeadlineMs;
  }

  /** Whether this candidate has seen another one hold the Lease, and waits for it. */
  get isStandby(): boolean {
    const holder = this.#seen?.lease.spec?.holderIdentity ?? "";
    return holder !== "" && holder !== this.#options.identity;
  }

  /** False only between a deadline that passed and the end of the process. */
  get isHealthy(): boolean {
    return this.#renewedAt === undefined || this.isLeader;
  }

  /** Resolves when this candidate leads; rejects when it is stopped before. */
  elected(): Promise<void> {
    return this.#elected.promise;
  }

  /** Resolves when another candidate, who is better placed, waits for this leader to {@link stop}. */
  relieved(): Promise<void> {
    return this.#relieved.promise;
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Gives the lease to who relieves it, or back, so that nobody need wait for its end. Call it when all that leading began has ended. */
  async stop(): Promise<void> {
    const wasLeader = this.isLeader;
    this.#isOver = true;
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
    while (!this.#isOver) {
      const begun = clock.now();
      this.#wake = new AbortController();
      await this.#try().catch((error: unknown) => {
        if (!this.#isOver) this.#logger.warn("cannot renew the lease", { error: describeError(error) });
      });
      if (this.#isOver) break;
      if (this.#renewedAt === undefined) {
        if (this.isStandby) this.#informer.start();
        await delay(this.#standbyPauseMs(), this.#wake.signal).catch(() => {});
      } else {
        await this.#informer.stop();
        const periodMs = this.#renewedAt >= begun ? renewMs : retryMs;
        await delay(Math.max(0, begun + periodMs - clock.now()), signal).catch(() => {});
      }
    }
    await this.#informer.stop();
  }

  #standbyPauseMs(): number {
    const { clock, rng } = this.#options;
    const { leaseMs, retryMs } = this.#times;
    // Up to a fifth more, so that candidates do not keep colliding.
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
    if (isEvent && !isSeen(watched.metadata.resourceVersion, known)) this.#see(watched);
    else if (this.#untilOverdueMs() <= 0)
      this.#see(await client.find(RESOURCES.lease, { namespace, name }, call));
  }

  async #try(): Promise<void> {
    const { client, namespace, name, identity, isMisplaced, clock } = this.#options;
    const { leaseMs } = this.#times;
    const call = { signal: this.#stop.signal, timeoutMs: callTimeoutMs(this.#times) };
    const begun = clock.now();
    // A leader knows the lease: what it last wrote. When it is wrong the write is a conflict.
    if (this.#renewedAt === undefined) await this.#refresh(call);
    const me = { identity, isMisplaced: isMisplaced?.() === true };
    const act = planElection(this.#seen, me, { at: clock.now(), wallTime: clock.wallTime() }, leaseMs);
    if (act.kind === "wait") return;
    try {
      const none = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { namespace, name } };
      const lease = withContent(this.#seen?.lease ?? none, act);
      const verb = act.kind === "create" ? "create" : "replace";
      const written = await client[verb](RESOURCES.lease, lease, call);
      // An offer renews nothing: the leader's time goes on.
      this.#see(written, act.kind === "offer" ? this.#seen?.seenAt : undefined);
    } catch (error) {
      if (!(error instanceof KubeError && (error.isConflict || error.isNotFound))) throw error;
      return await this.#outrun(error, call);
    }
    if (act.kind === "offer") return this.#logger.info("joined the leader election", { identity });
    this.#renewed(begun);
    if (act.successor) this.#relieved.resolve();
  }

  /** Somebody else wrote the lease. A leader to whom that happens looks whether it still is one. */
  async #outrun(error: KubeError, call: { signal: AbortSignal; timeoutMs: number }): Promise<void> {
    const { client, namespace, name, identity } = this.#options;
    this.#see(await client.find(RESOURCES.lease, { namespace, name }, call));
    const holder = this.#seen?.lease.spec?.holderIdentity;
    if (this.#renewedAt !== undefined && holder !== identity)
      this.#lose(new Error(`the lease ${name} is now held by ${holder || "no candidate"}`, { cause: error }));
  }

  #see(lease: Lease | undefined, seenAt = this.#options.clock.now()): void {
    this.#options.onAnswer?.();
    const isNew = lease?.metadata.resourceVersion !== this.#seen?.lease.metadata.resourceVersion;
    if (lease === undefined) this.#seen = undefined;
    else if (isNew || this.#seen === undefined) this.#seen = { lease, seenAt };
  }

  #renewed(begun: Instant): void {
    if (this.#isOver) return;
    const { renewDeadlineMs } = this.#times;
    const isFirst = this.#renewedAt === undefined;
    // An answer that took longer than the deadline came too late.
    if (!isFirst && this.#ageMs() >= renewDeadlineMs) return this.#expire();
    this.#renewedAt = begun;
    clearTimeout(this.#watchdog);
    this.#watchdog = setTimeout(() => this.#expire(), Math.max(0, renewDeadlineMs - this.#ageMs()));
    if (!isFirst) return;
    this.#logger.info("became the leader", { identity: this.#options.identity });
    this.#elected.resolve();
  }

  #expire(): void {
    const seconds = this.#times.renewDeadlineMs / 1000;
    this.#lose(new Error(`the lease ${this.#options.name} could not be renewed for ${seconds} s`));
  }

  #lose(error: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#watchdog);
    this.#stop.abort(error);
    this.#logger.error("lost leadership", { error: describeError(error) });
    this.#options.onLost(error);
  }

  async #release(): Promise<void> {
    const { client, clock, namespace, name, identity } = this.#options;
    const call = { timeoutMs: 3000 * client.patience };
    const release = async (lease: Lease | undefined): Promise<void> => {
      if (lease?.spec?.holderIdentity !== identity) return;
      const left = planRelease(lease, clock.wallTime(), this.#times.leaseMs);
      await client.replace(RESOURCES.lease, withContent(lease, left), call);
      this.#logger.info("released the lease", { to: successorOf(lease) ?? "" });
    };
    await release(this.#seen?.lease)
      .catch(async (error: unknown) => {
        if (!(error instanceof KubeError && error.isConflict)) throw error;
        // A renewal that the stop cut short may have been stored.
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
