import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { MembershipConfig } from "../config.ts";

/** The suspicion timeouts for a cluster size. */
export interface SuspicionTimes {
  readonly shortestMs: number;
  readonly longestMs: number;
  /** The number of confirmations that reduces the timeout to `shortestMs`. */
  readonly confirmations: number;
}

type SuspicionConfig = Pick<
  MembershipConfig,
  "suspicionMs" | "suspicionMaxFactor" | "suspicionConfirmations"
>;

/**
 * Scales the timeouts with log(n), the number of rounds that an update or a refutation needs to reach all
 * members (SWIM section 4.2). If there are too few other members to confirm, the suspicion starts at the
 * minimum.
 */
export function suspicionTimes(config: SuspicionConfig, memberCount: number): SuspicionTimes {
  const shortestMs = config.suspicionMs * Math.max(1, Math.log10(Math.max(1, memberCount)));
  const confirmations = memberCount - 2 < config.suspicionConfirmations ? 0 : config.suspicionConfirmations;
  return { shortestMs, longestMs: shortestMs * config.suspicionMaxFactor, confirmations };
}

/** When the suspect is first notified again, and how often after that, as fractions of the minimum timeout. */
const NOTIFY_AFTER_SHARE = 1 / 2;
const NOTIFY_EVERY_SHARE = 1 / 4;

/** An active suspicion. Each confirmation by another node shortens it (Lifeguard section IV-B). */
export class Suspicion {
  readonly #times: SuspicionTimes;
  readonly #accusers: Set<NodeId>;
  #startedAt: Instant;
  #notifiedCount = 0;

  constructor(times: SuspicionTimes, accuser: NodeId, now: Instant) {
    this.#times = times;
    this.#accusers = new Set([accuser]);
    this.#startedAt = now;
  }

  /** When the suspect is declared failed. */
  get endsAt(): Instant {
    const { shortestMs, longestMs, confirmations } = this.#times;
    if (confirmations === 0) return this.#startedAt + shortestMs;
    const share = Math.log(this.#accusers.size) / Math.log(confirmations + 1);
    return this.#startedAt + Math.max(shortestMs, longestMs - share * (longestMs - shortestMs));
  }

  /**
   * When this node next notifies the suspect directly, regardless of which node started the suspicion. By
   * then the refutation has reached all members except those that gossip missed, which would otherwise be
   * alone in declaring it failed.
   */
  get notifyAt(): Instant {
    const share = NOTIFY_AFTER_SHARE + this.#notifiedCount * NOTIFY_EVERY_SHARE;
    return this.#startedAt + share * this.#times.shortestMs;
  }

  markNotified(): void {
    this.#notifiedCount += 1;
  }

  hasAccuser(accuser: NodeId): boolean {
    return this.#accusers.has(accuser);
  }

  /** Records a confirmation. Returns whether it shortened the suspicion, in which case it is worth forwarding. */
  confirm(accuser: NodeId): boolean {
    if (this.#accusers.size > this.#times.confirmations || this.#accusers.has(accuser)) return false;
    this.#accusers.add(accuser);
    return true;
  }

  /** Extends the suspicion by a local stall, during which no refutation could be received. */
  postpone(ms: number): void {
    this.#startedAt += ms;
  }
}
