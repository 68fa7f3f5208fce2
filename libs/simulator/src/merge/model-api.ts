import type { MergeDecision } from "@cluster-os/admission";
import { isFrozenBy, type StoredMergeState } from "@cluster-os/formation";
import type { Instant } from "@cluster-os/std";

/** All API servers know a decision within this time. `MergePasses` waits longer. */
const FROZEN_WITHIN_MS = 1_000;

/**
 * Models what a merge needs from a cluster's API: whether users have created objects, and one decision that
 * is updated with optimistic concurrency.
 */
export class ModelApi {
  readonly clusterId: string;
  #version = 0;
  #decidedAt: Instant = 0;
  decision: MergeDecision | undefined;
  isInUse = false;

  constructor(clusterId: string) {
    this.clusterId = clusterId;
  }

  /** Models a user who creates an object. The request is rejected while the cluster is frozen. */
  use(now: Instant): void {
    const isFreezing = this.decision?.kind === "yields" && now - this.#decidedAt < FROZEN_WITHIN_MS;
    if (!isFrozenBy(this.decision) || isFreezing) this.isInUse = true;
  }

  read(): StoredMergeState & { readonly version: number } {
    return { decision: this.decision, isAbandoned: false, version: this.#version };
  }

  /**
   * Stores a decision. Returns false if another server wrote since `version` was read. Throws if a cluster in use
   * would merge into another.
   */
  decide(version: number, decision: MergeDecision | undefined, now: Instant): boolean {
    if (version !== this.#version) return false;
    if (decision?.kind === "dissolved" && this.isInUse)
      throw new Error(`${this.clusterId} is in use and merges into another`);
    this.#version += 1;
    this.#decidedAt = now;
    this.decision = decision;
    return true;
  }
}
