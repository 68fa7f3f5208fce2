import { AGENT_LEASE_SECONDS, readSlurmLease } from "@cluster-os/api";
import type { Lease } from "@cluster-os/kube";
import { isUnchangedFor, observeValue, type ObservedValue } from "@cluster-os/reconcile";
import { Timeouts, type Instant } from "@cluster-os/std";

/**
 * Extra wait after the Lease expires, in milliseconds. By the expiry, the holder has stopped slurmctld or is backed by a
 * majority.
 */
const MARGIN_MS = 1000;
/**
 * If the API has not responded for this many milliseconds, missing renewals in that time prove nothing. Longer than the API
 * outage after one server fails, and shorter than any Lease timeout.
 */
const API_OUTAGE_MS = 6000;
/** Milliseconds after which a failed node is no longer Ready, even if clusternode-operator had to elect a new leader first. */
const NODE_FAILURE_MS = 3 * AGENT_LEASE_SECONDS * 1000;

/**
 * Detects that the controller's Lease has expired, from the times at which this process saw it change. It uses no other node's
 * clock. A standby replica monitors it too, so that it need not restart the timer when it takes over. That is safe: a renewal
 * that it saw late happened earlier, one that it missed changed the version, and a new holder is written only on the observed
 * version.
 */
export class LeaseMonitor {
  readonly #nodeFailureMs: number;
  readonly #apiOutageMs: number;
  #lastResponseAt: Instant | undefined;
  #seen: { readonly sighting: ObservedValue; readonly durationMs: number } | undefined;

  constructor(timeouts = Timeouts.DEFAULT) {
    this.#nodeFailureMs = timeouts.ms(NODE_FAILURE_MS);
    this.#apiOutageMs = timeouts.ms(API_OUTAGE_MS);
  }

  /** Records any response from the API. After an API outage, this restarts the expiry timer. */
  recordApiResponse(now: Instant): void {
    if (this.#isApiDown(now) && this.#seen) {
      const { sighting, durationMs } = this.#seen;
      this.#seen = { sighting: observeValue(undefined, sighting.value, now), durationMs };
    }
    this.#lastResponseAt = now;
  }

  observe(object: Lease | undefined, now: Instant): void {
    const lease = readSlurmLease(object);
    if (!lease) {
      this.#seen = undefined;
      return;
    }
    // A new epoch restarts the timer, whatever its renewal time is.
    const value = `${lease.epoch} ${lease.holder ?? ""} ${lease.renewTime ?? ""}`;
    const sighting = observeValue(this.#seen?.sighting, value, now);
    // Must exceed an undetected API outage at any timeout scale. Otherwise such an outage would look like an expired Lease.
    this.#seen = { sighting, durationMs: Math.max(lease.leaseSeconds * 1000, this.#apiOutageMs) + MARGIN_MS };
  }

  isExpired(now: Instant): boolean {
    return this.#isExpiredFor(0, now);
  }

  /** Returns whether the Lease has been expired for so long that a holder that is still Ready has not failed, but cannot lead. */
  isLongExpired(now: Instant): boolean {
    return this.#isExpiredFor(this.#nodeFailureMs, now);
  }

  /** Returns the milliseconds until the Lease becomes expired or long expired. Undefined after that, or if there is no Lease. */
  requeueAfterMs(now: Instant): number | undefined {
    if (!this.#seen || this.isLongExpired(now)) return undefined;
    const { sighting, durationMs } = this.#seen;
    const extraMs = this.isExpired(now) ? this.#nodeFailureMs : 0;
    const remainingMs = Math.floor(sighting.changedAt + durationMs + extraMs - now) + 1;
    // The time has passed, but the API is unreachable, so the expiry cannot be declared yet.
    return remainingMs > 0 ? remainingMs : this.#apiOutageMs;
  }

  #isApiDown(now: Instant): boolean {
    return this.#lastResponseAt !== undefined && now - this.#lastResponseAt > this.#apiOutageMs;
  }

  #isExpiredFor(extraMs: number, now: Instant): boolean {
    if (!this.#seen || this.#isApiDown(now)) return false;
    return isUnchangedFor(this.#seen.sighting, this.#seen.durationMs + extraMs, now);
  }
}
