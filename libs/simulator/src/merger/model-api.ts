import type { MergerDecision, ClusterReportPayload } from "@cluster-os/admission";
import type { MergerStep, OtherCluster, planMerger } from "@cluster-os/formation";
import type { Instant } from "@cluster-os/std";

/** Plans a merge step. Tests substitute a broken planner to show that the bug is detected. */
export type MergerPlan = typeof planMerger;

/** All API servers know a decision within this time. The servers wait longer (`SETTLE_MS`). */
const FROZEN_WITHIN_MS = 1_000;
const SETTLE_MS = 8_000;

/** The state that one server read, and the step that it planned from it. */
export interface Observation {
  readonly version: number;
  readonly standing: ClusterReportPayload;
  readonly step: MergerStep;
}

/**
 * Models what a merge needs from a cluster's API: whether users have created objects, and one decision that
 * is updated with optimistic concurrency.
 */
export class ModelApi {
  readonly clusterId: string;
  readonly #plan: MergerPlan;
  #version = 0;
  #decidedAt: Instant = 0;
  decision: MergerDecision | undefined;
  isInUse = false;

  constructor(clusterId: string, plan: MergerPlan) {
    this.clusterId = clusterId;
    this.#plan = plan;
  }

  /** Models a user who creates an object. The request is rejected while the cluster is frozen. */
  use(now: Instant): void {
    const isFrozen = this.decision?.kind === "yields" || this.decision?.kind === "dissolved";
    if (!isFrozen || (this.decision?.kind === "yields" && now - this.#decidedAt < FROZEN_WITHIN_MS))
      this.isInUse = true;
  }

  observe(now: Instant, nodes: number, discovered: readonly OtherCluster[]): Observation {
    const { clusterId, isInUse, decision } = this;
    const standing = { clusterId, isInUse, nodes, ...(decision && { decision }) };
    const others = discovered.flatMap((other) => other.standing ?? []);
    const isSettled = now - this.#decidedAt >= SETTLE_MS;
    return {
      version: this.#version,
      standing,
      step: this.#plan({ own: standing, others, isSettled, isGivenUp: false }),
    };
  }

  /** Applies a planned step, unless another server wrote first. Throws if a cluster in use would dissolve. */
  decide({ version, step }: Observation, id: string, now: Instant): void {
    if (step.kind === "wait" || version !== this.#version) return;
    if (step.kind === "dissolve" && this.isInUse)
      throw new Error(`${this.clusterId} is in use and dissolves`);
    this.#version += 1;
    this.#decidedAt = now;
    this.decision = decisionOf(step, id);
  }
}

function decisionOf(step: Exclude<MergerStep, { kind: "wait" }>, id: string): MergerDecision | undefined {
  switch (step.kind) {
    case "yield":
      return { kind: "yields", id, other: step.to };
    case "stay":
      return { kind: "stays", id, other: step.other, answers: step.answers };
    case "dissolve":
      return { kind: "dissolved", id, other: step.into };
    case "resume":
      return undefined;
    default:
      return step satisfies never;
  }
}
