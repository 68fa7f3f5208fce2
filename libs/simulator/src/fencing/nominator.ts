import type { ReplicaId } from "@cluster-os/replication";
import type { Instant } from "@cluster-os/std";
import type { Lease } from "./lease.ts";
import { OBSERVATION_GAP_MS, LEASE_MS, EXPIRY_MARGIN_MS } from "./times.ts";

/**
 * Decides whether the Lease has expired, as slurm-operator does: by its own clock, counting only time in
 * which it could observe the Lease.
 */
export class Nominator {
  #version = 0;
  #changedAt: Instant = -Infinity;
  #observedAt: Instant = -Infinity;

  /** Records an API response, and returns whether a new holder must be nominated. */
  observe({ version, holder }: Lease, now: Instant): boolean {
    const hadGap = now - this.#observedAt > OBSERVATION_GAP_MS;
    this.#observedAt = now;
    if (version !== this.#version || hadGap) this.#changedAt = now;
    this.#version = version;
    return holder === undefined || now - this.#changedAt > LEASE_MS + EXPIRY_MARGIN_MS;
  }

  /** Chooses a reachable replica, preferring one other than the unresponsive holder. */
  static choose(available: readonly ReplicaId[], unresponsive: ReplicaId | undefined): ReplicaId | undefined {
    return available.find((id) => id !== unresponsive) ?? available[0];
  }
}
