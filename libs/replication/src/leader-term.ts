import type { Instant } from "@cluster-os/std";
import { send, type Context } from "./context.ts";
import type { ReplicaId } from "./manifest.ts";

/**
 * Tracks until when a leader can be sure that no other node leads, which is as long as a majority honors its hold (see
 * {@link Hold}). A later leader also needs promises from a majority, and the two majorities overlap.
 */
export class LeaderTerm {
  readonly #context: Context;
  readonly #epoch: number;
  readonly #holds = new Map<ReplicaId, Instant>();
  readonly #since: Instant;
  #hasEnded = false;
  #requestedAt: Instant = 0;
  #renewAt: Instant;
  /** The latest expiry that this process, or its predecessor before a restart, may have relied on. */
  #reliedUntil: Instant;
  #until: Instant | undefined;

  constructor(context: Context, epoch: number, now: Instant) {
    const { holdMs } = context.config;
    this.#context = context;
    this.#epoch = epoch;
    this.#since = Math.floor(now);
    this.#renewAt = holdMs > 0 ? now : Infinity;
    this.#reliedUntil = holdMs > 0 ? now + holdMs : -Infinity;
  }

  get wakeAt(): Instant {
    return this.#renewAt;
  }

  /** Whether the hold was released. A term that has ended never resumes. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** The expiry of the majority's hold, by this node's clock. Undefined without a majority, and from soon after the expiry. */
  get until(): Instant | undefined {
    return this.#until;
  }

  /** Renews the holds if due. `replicas` is the set of the newest acknowledged snapshot, or undefined if there is none yet. */
  wake(others: readonly ReplicaId[], replicas: readonly ReplicaId[] | undefined, now: Instant): void {
    if (now < this.#renewAt) return;
    const { config, hold, self } = this.#context;
    this.#renewAt = now + config.holdEveryMs;
    // Stop renewing while another candidate is waiting. This includes the hold that this node grants to itself.
    if (!hold.isContested) {
      this.#requestedAt = Math.floor(now);
      hold.renew(self, now + config.holdMs);
      this.#request(others, config.holdMs);
      this.#recordHold(self, this.#requestedAt, replicas);
    }
    if (this.#until !== undefined && this.#until <= now) this.#until = undefined;
  }

  /** Records a granted hold. It counts from the request, not the response, because the replica may have started it that early. */
  receive(
    from: ReplicaId,
    requestedAt: Instant,
    replicas: readonly ReplicaId[] | undefined,
    now: Instant,
  ): void {
    if (requestedAt > this.#requestedAt || this.#renewAt === Infinity) return;
    // Ignore a response to the previous term, whose holds have been released since.
    if (requestedAt < this.#since) return;
    this.#recordHold(from, this.#context.rules.heldFrom(requestedAt, now), replicas);
  }

  /**
   * Returns whether the replica set may change: a majority of the current set must have granted holds that last until the latest
   * expiry ever relied on. Majorities overlap only between consecutive sets, not across two changes.
   */
  isCoveredBy(replicas: readonly ReplicaId[]): boolean {
    return this.#majorityOf(replicas) >= this.#reliedUntil;
  }

  /** Ends the term and releases all holds, so that the next candidate need not wait. */
  end(others: readonly ReplicaId[]): void {
    this.#hasEnded = true;
    if (this.#renewAt === Infinity) return;
    this.#renewAt = Infinity;
    this.#until = undefined;
    this.#context.hold.release();
    this.#request(others, 0);
  }

  #request(others: readonly ReplicaId[], ms: number): void {
    for (const replica of others)
      send(this.#context, replica, { kind: "hold", epoch: this.#epoch, at: this.#requestedAt, ms });
  }

  #recordHold(by: ReplicaId, from: Instant, replicas: readonly ReplicaId[] | undefined): void {
    this.#holds.set(by, Math.max(this.#holds.get(by) ?? -Infinity, from + this.#context.config.holdMs));
    if (!replicas) return;
    const until = this.#majorityOf(replicas);
    if (until === -Infinity) return;
    this.#until = Math.max(this.#until ?? -Infinity, until);
    this.#reliedUntil = Math.max(this.#reliedUntil, until);
  }

  /** Returns the time until which a majority of `replicas` honors the hold. */
  #majorityOf(replicas: readonly ReplicaId[]): Instant {
    const holds = replicas.map((replica) => this.#holds.get(replica) ?? -Infinity).sort((a, b) => b - a);
    return holds[this.#context.rules.majority(replicas.length) - 1] ?? -Infinity;
  }
}
