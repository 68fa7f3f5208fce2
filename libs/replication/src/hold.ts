import type { Instant } from "@cluster-os/std";
import type { ReplicaId } from "./manifest.ts";

/**
 * The lease that this replica has granted to a leader. Until it expires, the replica promises a later epoch to no other node,
 * even a nominated one. Holds are not persisted, so after a restart the replica assumes a full-length hold for its last leader.
 */
export class Hold {
  #leader: ReplicaId | undefined;
  #until: Instant;
  #isContested = false;

  constructor(followed: ReplicaId | undefined, until: Instant) {
    this.#leader = followed;
    this.#until = until;
  }

  /** Whether another candidate is waiting. Its nomination takes precedence, so the current leader's hold is no longer renewed. */
  get isContested(): boolean {
    return this.#isContested;
  }

  /** Returns how long `candidate` must wait for a promise, in milliseconds. */
  waitMs(candidate: ReplicaId, now: Instant): number {
    if (this.#leader === undefined || this.#leader === candidate) return 0;
    return Math.max(0, Math.ceil(this.#until - now));
  }

  renew(leader: ReplicaId, until: Instant): void {
    this.#leader = leader;
    this.#until = Math.max(this.#until, until);
  }

  /** Releases the hold, because the leader's service has stopped. */
  release(): void {
    this.#until = -Infinity;
  }

  contest(): void {
    this.#isContested = true;
  }

  /** Clears `isContested` when a new epoch is promised. */
  startEpoch(): void {
    this.#isContested = false;
  }
}
