import { describeError, type Clock, type Logger } from "@cluster-os/std";
import { systemClock } from "@cluster-os/std/drivers";
import type { ReplicationConfig } from "../config.ts";
import type { ReplicaId } from "../manifest.ts";
import { decodeMessage, encodeMessage } from "../message.ts";
import type { ReplicaReport } from "../replica-report.ts";
import { reaches, showPosition, type Position } from "../position.ts";
import type { Nomination, ReplicationEffect, ReplicationInput, ReplicationStatus } from "../protocol.ts";
import type { ReadingOrder } from "../reading-order.ts";
import { Replication } from "../replication.ts";
import { StallDetector } from "../stall.ts";
import type { Store } from "../store/store.ts";
import type { Transport } from "../transport.ts";
import { DiskWork } from "./disk-work.ts";
import type { Owner } from "./restore-directory.ts";

export interface ReplicaOptions {
  readonly self: ReplicaId;
  /** The name of the replicated directory, such as "slurmctld". Must be the same on all nodes. */
  readonly name: string;
  /** The path of the directory. It is replaced before this node starts to lead, and scanned while it leads. */
  readonly directory: string;
  readonly order: ReadingOrder;
  readonly store: Store;
  readonly transport: Transport;
  readonly logger: Logger;
  /** The owner of restored files. */
  readonly owner?: Owner;
  /** If holds are enabled, this clock must count the time for which the host is suspended. */
  readonly clock?: Clock;
  readonly config?: Partial<ReplicationConfig>;
  /** Called whenever {@link Replica.status} may have changed. */
  readonly onChange?: () => void;
}

/** Indicates that this node leads and that the directory is ready to use. */
export interface Leadership {
  readonly epoch: number;
  readonly replicas: readonly ReplicaId[];
  /** Aborted when leadership ends. The service that uses the directory must then stop immediately. */
  readonly signal: AbortSignal;
}

/** This node is not, or is no longer, the leader. */
export class NotLeadingError extends Error {
  override readonly name = "NotLeadingError";
}

/** Starts this node's replica as a follower. */
export function openReplica(options: ReplicaOptions): Replica {
  return new Replica(options);
}

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Drives the core and executes its effects: messages through the transport, and disk work sequentially. */
export class Replica implements AsyncDisposable {
  readonly #options: ReplicaOptions;
  readonly #clock: Clock;
  readonly #core: Replication;
  readonly #disk: DiskWork;
  readonly #listening: Disposable;
  #timer: NodeJS.Timeout | undefined;
  #isOpen = true;
  #epoch: number | undefined;
  #replicas: readonly ReplicaId[] = [];
  #leadershipAbort: AbortController | undefined;
  #acknowledged: Position | undefined;
  /** Exists only while this node leads. */
  #stall: StallDetector | undefined;
  #nominated: { readonly epoch: number; readonly settle: PromiseWithResolvers<Leadership> } | undefined;
  /** Pending `flush` calls. Each one waits for a scan that started after the call. */
  #flushes: { isRead: boolean; goal: Position | undefined; readonly waiter: Waiter }[] = [];

  constructor(options: ReplicaOptions) {
    const { self, name, store, config, transport, clock = systemClock } = options;
    this.#options = options;
    this.#clock = clock;
    this.#core = new Replication({
      self,
      name,
      inventory: store.inventory,
      ...(config ? { config } : {}),
      now: clock.now(),
    });
    this.#disk = new DiskWork({ ...options, clock }, (input) => this.#step(input));
    this.#listening = transport.listen((from, bytes) => this.#receive(from, bytes));
    this.#schedule();
  }

  /** Returns the report that the nominating component needs. */
  report(): ReplicaReport {
    return this.#core.report();
  }

  status(): ReplicationStatus {
    const status = this.#core.status();
    const { role } = status;
    const stall = this.#stall?.reason;
    if (stall !== undefined)
      return { ...status, isStalled: true, trouble: `replication has stopped: ${stall}` };
    if (role.kind !== "candidate" || role.left === undefined) return status;
    return { ...status, role: { ...role, left: role.left - this.#disk.written } };
  }

  /**
   * Becomes the leader of the nominated epoch. Resolves when the directory is restored and a majority has acknowledged it. Call
   * it only while the service is stopped, unless the service was started under this same epoch. Rejects with NotLeadingError if
   * another node has this epoch or a higher one. Without a majority it waits until `signal` is aborted, and `status()` shows
   * which replicas are missing.
   */
  async lead(nomination: Nomination, signal: AbortSignal): Promise<Leadership> {
    signal.throwIfAborted();
    if (this.#epoch === nomination.epoch && this.#leadershipAbort) {
      // The hold may have been released since. If so, this requests it again.
      this.#step({ kind: "lead", nomination });
      return this.#leadership();
    }
    this.#nominated?.settle.reject(new NotLeadingError(`nominated again, for epoch ${nomination.epoch}`));
    const settle = Promise.withResolvers<Leadership>();
    this.#nominated = { epoch: nomination.epoch, settle };
    const stop = (): void => {
      if (this.#nominated?.settle !== settle) return;
      this.follow();
      settle.reject(signal.reason as Error);
    };
    signal.addEventListener("abort", stop, { once: true });
    this.#step({ kind: "lead", nomination });
    try {
      return await settle.promise;
    } finally {
      signal.removeEventListener("abort", stop);
    }
  }

  /**
   * Releases the hold, so that another node may lead immediately. The service must have stopped and must not restart before the
   * next `lead`. Replication continues until another node takes over.
   */
  release(): void {
    this.#step({ kind: "release" });
  }

  /** Steps down. Changes that have not been scanned are not replicated, so call `flush` first. */
  follow(): void {
    this.#step({ kind: "follow" });
    this.#abandonEpoch("it became a follower");
  }

  /** Sets the desired replica set. The leader converges on it one node at a time. Other replicas store it for when they lead. */
  wishReplicas(replicas: readonly ReplicaId[]): void {
    this.#step({ kind: "wish-replicas", replicas });
  }

  /**
   * Resolves when the current contents of the directory are on the disks of a majority. For a planned move, stop the service,
   * flush, and then nominate another node.
   */
  async flush(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (!this.#leadershipAbort) throw new NotLeadingError("only a leader flushes");
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const flush = { isRead: false, goal: undefined, waiter: { resolve, reject } };
    this.#flushes.push(flush);
    const stop = (): void => reject(signal.reason as Error);
    signal.addEventListener("abort", stop, { once: true });
    this.#disk.requestFullScan();
    this.#step({ kind: "changed" });
    try {
      await promise;
    } finally {
      signal.removeEventListener("abort", stop);
      this.#flushes = this.#flushes.filter((other) => other !== flush);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOpen = false;
    clearTimeout(this.#timer);
    this.#listening[Symbol.dispose]();
    this.#abandonEpoch("the replica is closed");
    await this.#disk[Symbol.asyncDispose]();
  }

  #receive(from: ReplicaId, bytes: Uint8Array): void {
    try {
      const { name, message } = decodeMessage(bytes);
      if (name === this.#options.name) this.#step({ kind: "message", from, message });
    } catch (error) {
      this.#options.logger.warn("dropped a message from a replica", { from, error: describeError(error) });
    }
  }

  #step(input: ReplicationInput): void {
    if (!this.#isOpen) return;
    this.#detectStall(input);
    const effects = this.#core.step(input, this.#clock.now());
    for (const effect of effects) this.#execute(effect);
    if (input.kind === "captured") this.#onScanned();
    this.#schedule();
    this.#options.onChange?.();
  }

  #detectStall(input: ReplicationInput): void {
    if (!this.#stall) return;
    const { name, logger } = this.#options;
    const wasStalled = this.#stall.reason !== undefined;
    this.#stall.observe(input);
    const { reason } = this.#stall;
    if (!wasStalled && reason !== undefined) logger.warn("replication has stopped", { name, error: reason });
    if (wasStalled && reason === undefined) logger.info("replication resumed", { name });
  }

  #execute(effect: ReplicationEffect): void {
    const { transport, name, logger } = this.#options;
    switch (effect.kind) {
      case "send":
        return transport.send(effect.to, encodeMessage(name, effect.message));
      case "leading":
        logger.info("became the leader", {
          name,
          position: showPosition(effect.position),
          replicas: effect.replicas,
        });
        return this.#startLeadership(effect.position.epoch, effect.replicas);
      case "acknowledged":
        this.#acknowledged = effect.position;
        return this.#settleFlushes();
      case "deposed":
        logger.warn("this replica is not the leader", { name, epoch: effect.epoch, reason: effect.reason });
        if (this.#nominated?.epoch === effect.epoch) this.#abandonEpoch(effect.reason);
        else this.#endLeadership(new NotLeadingError(effect.reason));
        return;
      case "capture":
        // A flush that is requested after this point waits for the next scan.
        for (const flush of this.#flushes) flush.isRead = true;
        return this.#disk.add(effect);
      default:
        return this.#disk.add(effect);
    }
  }

  #startLeadership(epoch: number, replicas: readonly ReplicaId[]): void {
    this.#epoch = epoch;
    this.#replicas = replicas;
    this.#leadershipAbort = new AbortController();
    this.#stall = new StallDetector();
    const nominated = this.#nominated;
    this.#nominated = undefined;
    nominated?.settle.resolve(this.#leadership());
  }

  #leadership(): Leadership {
    const signal = this.#leadershipAbort?.signal ?? AbortSignal.abort();
    return { epoch: this.#epoch ?? 0, replicas: this.#replicas, signal };
  }

  #abandonEpoch(reason: string): void {
    const error = new NotLeadingError(reason);
    this.#nominated?.settle.reject(error);
    this.#nominated = undefined;
    this.#endLeadership(error);
  }

  #endLeadership(error: NotLeadingError): void {
    this.#leadershipAbort?.abort(error);
    this.#leadershipAbort = undefined;
    this.#stall = undefined;
    this.#epoch = undefined;
    for (const { waiter } of this.#flushes.splice(0)) waiter.reject(error);
  }

  /** Assigns a target snapshot to the flushes that were requested before the completed scan started. */
  #onScanned(): void {
    for (const flush of this.#flushes) if (flush.isRead) flush.goal ??= this.#core.latest;
    this.#settleFlushes();
  }

  #settleFlushes(): void {
    for (const { goal, waiter } of this.#flushes) {
      if (goal && reaches(this.#acknowledged, goal)) waiter.resolve();
    }
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    const { wakeAt } = this.#core;
    if (!this.#isOpen || wakeAt === Infinity) return;
    this.#timer = setTimeout(
      () => this.#step({ kind: "wake" }),
      Math.max(0, Math.ceil(wakeAt - this.#clock.now())),
    );
    this.#timer.unref();
  }
}
