import type { ClusterReportPayload, MergeDecision } from "@cluster-os/admission";
import type { Instant, Timeouts } from "@cluster-os/std";
import type { MergeObserved, MergeStep } from "./plan.ts";
import type { OtherCluster, OwnClusterReport } from "./report-exchange.ts";

/** This cluster's merge decision, as stored in etcd. */
export interface StoredMergeState {
  readonly decision: MergeDecision | undefined;
  /** Whether an administrator has abandoned this cluster with `cluster-os dissolve`, which discards its contents. */
  readonly isAbandoned: boolean;
}

/** What the leader does in one reconcile pass. */
export type MergePass =
  /** Announce the merge. The leader that decided it may have died before it did. */
  | { readonly kind: "dissolved"; readonly into: string }
  /**
   * Drop the administrator's request to abandon this cluster, because no other cluster has reported its state. The request applies
   * immediately or not at all: the cluster may hold much more data by the time another one appears.
   */
  | { readonly kind: "drop-request" }
  | { readonly kind: "alone" }
  /** Check whether this cluster is in use, and then call `planMerge` with its report and `observed`. */
  | { readonly kind: "plan"; readonly observed: Omit<MergeObserved, "own"> };

/** The time for all API servers to start rejecting new objects after a decision to yield. They need less than a second. */
const SETTLE_MS = 8_000;

/** The state that one server retains between the passes of its merge controller. */
export class MergePasses {
  readonly #settleMs: number;
  /** Whether the last pass found no other cluster and no unfinished merge. */
  #isAlone = false;
  /** When this server first saw the current decision. */
  #known: { readonly id: string; readonly since: Instant } | undefined;

  constructor(timeouts: Timeouts) {
    this.#settleMs = timeouts.ms(SETTLE_MS);
  }

  /** Call when this server becomes the leader, because another one may have decided in the meantime. */
  restart(): void {
    this.#isAlone = false;
  }

  /** Whether the pass can be skipped without reading the stored state. */
  isIdle(discovered: readonly OtherCluster[]): boolean {
    return discovered.length === 0 && this.#isAlone;
  }

  /** Starts a pass. Call it before the usage check, so that the check sees every object created before the freeze. */
  start(stored: StoredMergeState, discovered: readonly OtherCluster[], now: Instant): MergePass {
    const { decision, isAbandoned } = stored;
    if (decision?.kind === "dissolved") return { kind: "dissolved", into: decision.other };
    const others = partnersOf(stored, discovered);
    if (isAbandoned && decision?.kind !== "yields" && (this.#isAlone || others.length === 0))
      return { kind: "drop-request" };
    this.#isAlone = discovered.length === 0 && decision?.kind !== "yields";
    if (this.#isAlone) return { kind: "alone" };
    if (decision?.id !== this.#known?.id) this.#known = decision && { id: decision.id, since: now };
    const isSettled = this.#known !== undefined && now - this.#known.since >= this.#settleMs;
    return { kind: "plan", observed: { others, isSettled, isGivenUp: isAbandoned } };
  }
}

/**
 * Returns the clusters that this one may merge with. A request to abandon it applies only to the cluster that it first yields
 * to, not to clusters that appear later.
 */
function partnersOf(
  { decision, isAbandoned }: StoredMergeState,
  discovered: readonly OtherCluster[],
): readonly ClusterReportPayload[] {
  const reported = discovered.flatMap(({ standing }) => standing ?? []);
  if (!isAbandoned || decision?.kind !== "yields") return reported;
  return reported.filter(({ clusterId }) => clusterId === decision.other);
}

/** Returns the report that this cluster sends to the others. */
export function ownClusterReport(
  { decision, isAbandoned }: StoredMergeState,
  {
    isInUse,
    nodes,
    needsApproval,
  }: { readonly isInUse: boolean; readonly nodes: number; readonly needsApproval: boolean },
): OwnClusterReport {
  return {
    isInUse,
    // An abandoned cluster ranks below every other cluster.
    nodes: isAbandoned ? 0 : nodes,
    ...(needsApproval && { needsApproval }),
    ...(decision && { decision }),
  };
}

/** Returns the decision to store for a step. */
export function mergeDecisionOf(
  step: Exclude<MergeStep, { kind: "wait" }>,
  id: string,
): MergeDecision | undefined {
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

/** Whether the cluster's API servers must reject new objects. */
export function isFrozenBy(decision: MergeDecision | undefined): boolean {
  return decision?.kind === "yields" || decision?.kind === "dissolved";
}
