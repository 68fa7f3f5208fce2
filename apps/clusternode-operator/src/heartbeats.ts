import { AGENT_LEASE_SECONDS, bootIdOfLeaseHolder } from "@cluster-os/api";
import type { Lease } from "@cluster-os/kube";
import { evaluateHeartbeat, observeValue, type Heartbeat, type ObservedValue } from "@cluster-os/reconcile";
import { Timeouts, type Instant } from "@cluster-os/std";

interface ObservedLease {
  readonly sighting: ObservedValue;
  readonly durationMs: number;
  readonly bootId: string | undefined;
}

/**
 * The Lease watch counts as stale after this many milliseconds without any event, since leaders renew their Leases every four
 * seconds. An API server that loses power does not close its connections, and the watch's own timeout is longer than a lease.
 */
const STALE_WATCH_MS = (AGENT_LEASE_SECONDS * 1000) / 2;

/** Tracks the heartbeats of all node-agents by the local time at which their Leases changed. */
export class Heartbeats {
  readonly #seen = new Map<string, ObservedLease>();
  readonly #staleWatchMs: number;
  #lastEventAt: Instant | undefined;

  constructor(timeouts = Timeouts.DEFAULT) {
    this.#staleWatchMs = timeouts.ms(STALE_WATCH_MS);
  }

  /** Records an event for any Lease. If the watch was stale, all heartbeat timers restart. */
  recordEvent(now: Instant): void {
    if (this.#isWatchStale(now)) this.restart(now);
    this.#lastEventAt = now;
  }

  /** Records a node's Lease, or forgets the node if the Lease was deleted. Returns whether the node needs a reconcile. */
  observe(node: string, lease: Lease | undefined, now: Instant): boolean {
    if (!lease) return this.#seen.delete(node);
    const before = this.#seen.get(node);
    const sighting = observeValue(before?.sighting, lease.spec?.renewTime, now);
    const durationMs = (lease.spec?.leaseDurationSeconds ?? AGENT_LEASE_SECONDS) * 1000;
    const previous = this.evaluate(node, now);
    const bootId = bootIdOfLeaseHolder(lease.spec?.holderIdentity);
    this.#seen.set(node, { sighting, durationMs, bootId });
    return !before || before.bootId !== bootId || previous !== this.evaluate(node, now);
  }

  /** The boot ID in the node's Lease, if it has one. */
  bootIdOf(node: string): string | undefined {
    return this.#seen.get(node)?.bootId;
  }

  evaluate(node: string, now: Instant): Heartbeat {
    const seen = this.#seen.get(node);
    if (!seen) return "never";
    const heartbeat = evaluateHeartbeat(seen.sighting, seen.durationMs, now);
    return heartbeat === "expired" && this.#isWatchStale(now) ? "unjudged" : heartbeat;
  }

  /** Returns the milliseconds until the next check for expiry, or undefined if only a renewal can change the result. */
  nextCheckMs(node: string, now: Instant): number | undefined {
    const seen = this.#seen.get(node);
    const heartbeat = this.evaluate(node, now);
    if (!seen || heartbeat === "never" || heartbeat === "expired") return undefined;
    const remainingMs = Math.floor(seen.sighting.changedAt + seen.durationMs - now) + 1;
    // The lease has run out, but the watch is stale, so it cannot be declared expired yet.
    return remainingMs > 0 ? remainingMs : this.#staleWatchMs;
  }

  #isWatchStale(now: Instant): boolean {
    return this.#lastEventAt !== undefined && now - this.#lastEventAt > this.#staleWatchMs;
  }

  /** Restarts all heartbeat timers. Call it after a gap in observation, and when this replica becomes the leader. */
  restart(now: Instant): void {
    for (const [node, seen] of this.#seen) {
      this.#seen.set(node, { ...seen, sighting: observeValue(undefined, seen.sighting.value, now) });
    }
  }
}
