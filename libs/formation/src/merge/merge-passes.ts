import type { ClusterReportPayload, MergerDecision } from "@cluster-os/admission";
import type { Instant, Timeouts } from "@cluster-os/std";
import type { MergerObserved, MergerStep } from "./merger.ts";
import type { OtherCluster, OwnClusterReport } from "./report-exchange.ts";

/** This cluster's merge decision, as stored in etcd. */
export interface StoredMergeState {
  readonly decision: MergerDecision | undefined;
  /** Whether an administrator has requested to dissolve this cluster and discard its contents. */
  readonly isDissolveRequested: boolean;
}

/** What the leader does in one reconcile pass. */
export type MergePass =
  /** Announce the dissolution. The leader that decided it may have died before it did. */
  | { readonly kind: "dissolved"; readonly into: string }
  /**
   * Drop the administrator's request to dissolve, because no other cluster has reported its state. The request applies
   * immediately or not at all: the cluster may hold much more data by the time another one appears.
   */
  | { readonly kind: "drop-request" }
  | { readonly kind: "alone" }
  /** Check whether this cluster is in use, and then call `planMerger` with its report and `observed`. */
  | { readonly kind: "plan"; readonly observed: Omit<MergerObserved, "own"> };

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
    const { decision, isDissolveRequested } = stored;
    if (decision?.kind === "dissolved") return { kind: "dissolved", into: decision.other };
    const others = partnersOf(stored, discovered);
    if (isDissolveRequested && decision?.kind !== "yields" && (this.#isAlone || others.length === 0))
      return { kind: "drop-request" };
    this.#isAlone = discovered.length === 0 && decision?.kind !== "yields";
    if (this.#isAlone) return { kind: "alone" };
    if (decision?.id !== this.#known?.id) this.#known = decision && { id: decision.id, since: now };
    const isSettled = this.#known !== undefined && now - this.#known.since >= this.#settleMs;
    return { kind: "plan", observed: { others, isSettled, isGivenUp: isDissolveRequested } };
  }
}

/**
 * Returns the clusters that this one may merge with. A request to dissolve applies only to the cluster that this one first yields
 * to, not to clusters that appear later.
 */
function partnersOf(
  { decision, isDissolveRequested }: StoredMergeState,
  discovered: readonly OtherCluster[],
): readonly ClusterReportPayload[] {
  const reported = discovered.flatMap(({ standing }) => standing ?? []);
  if (!isDissolveRequested || decision?.kind !== "yields") return reported;
  return reported.filter(({ clusterId }) => clusterId === decision.other);
}

/** Returns the report that this cluster sends to the others. */
export function ownClusterReport(
  { decision, isDissolveRequested }: StoredMergeState,
  {
    isInUse,
    nodes,
    needsApproval,
  }: { readonly isInUse: boolean; readonly nodes: number; readonly needsApproval: boolean },
): OwnClusterReport {
  return {
    isInUse,
    // A cluster that an administrator dissolved ranks below every other cluster.
    nodes: isDissolveRequested ? 0 : nodes,
    ...(needsApproval && { needsApproval }),
    ...(decision && { decision }),
  };
}

/** Returns the decision to store for a step. */
export function mergeDecisionOf(
  step: Exclude<MergerStep, { kind: "wait" }>,
  id: string,
): MergerDecision | undefined {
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
export function isFrozenBy(decision: MergerDecision | undefined): boolean {
  return decision?.kind === "yields" || decision?.kind === "dissolved";
}
