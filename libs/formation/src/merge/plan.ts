import type { MergeDecision, ClusterReportPayload } from "@cluster-os/admission";
import { compareText } from "@cluster-os/std";

/*
 * Merges two clusters that formed while they could not reach each other. An unused cluster merges into the
 * other. Each decides in its own etcd and cannot query the other's. So the unused cluster first yields
 * under a decision ID, and merges only when the other cluster's etcd stores a response to that ID.
 *
 * Clusters never merge in a cycle, including two into each other, because each etcd stores only one
 * decision. A cluster that merges into another has yielded as its last decision, and the response was written
 * after that. If the responding cluster also merges, it yielded after responding, or the response would have
 * replaced its own yield. So along a chain of merged clusters, each yielded later than the previous one.
 * In a cycle, one would have yielded later than itself.
 */

export interface MergeObserved {
  readonly own: ClusterReportPayload;
  /** The recent reports of other clusters with the same join key. A cluster without a report is ignored. */
  readonly others: readonly ClusterReportPayload[];
  /** Whether this cluster's last decision is old enough that its API servers reject new objects. */
  readonly isSettled: boolean;
  /** Whether an administrator abandoned this cluster. Its nodes may then move to one that requires approval. */
  readonly isGivenUp: boolean;
}

export type MergeStep =
  | { readonly kind: "wait" }
  /** Stop accepting new objects, and request that the other cluster stays. */
  | { readonly kind: "yield"; readonly to: string }
  /** Promise the other cluster that this one stays. */
  | { readonly kind: "stay"; readonly other: string; readonly answers: MergeDecision["id"] }
  | { readonly kind: "dissolve"; readonly into: string }
  /** Accept new objects again. */
  | { readonly kind: "resume" };

const WAIT = { kind: "wait" } as const;

/** Plans the next step of a merge with other clusters. */
export function planMerge({ own, others, isSettled, isGivenUp }: MergeObserved): MergeStep {
  const { decision } = own;
  if (decision?.kind === "dissolved") return WAIT;
  const living = others.filter((other) => other.decision?.kind !== "dissolved");
  const [first] = living
    .filter(({ needsApproval }) => isGivenUp || !needsApproval)
    .toSorted(compareClusterReports);
  if (first && !own.isInUse && compareClusterReports(first, own) < 0)
    return planYielding(decision, first, isSettled);
  const requests = living.flatMap(({ clusterId, decision: request }) =>
    request?.kind === "yields" && request.other === own.clusterId
      ? [{ other: clusterId, answers: request.id }]
      : [],
  );
  const pending = requests.find(
    ({ answers }) => !(decision?.kind === "stays" && decision.answers === answers),
  );
  if (pending) return { kind: "stay", ...pending };
  return decision?.kind === "yields" ? { kind: "resume" } : WAIT;
}

function planYielding(
  decision: MergeDecision | undefined,
  { clusterId, decision: response }: ClusterReportPayload,
  isSettled: boolean,
): MergeStep {
  if (decision?.kind !== "yields" || decision.other !== clusterId) return { kind: "yield", to: clusterId };
  const isAgreed = response?.kind === "stays" && response.answers === decision.id;
  return isAgreed && isSettled ? { kind: "dissolve", into: clusterId } : WAIT;
}

/** Sorts the cluster that stays first: the one in use, then the larger one, then the one with the lower ID. */
export function compareClusterReports(left: ClusterReportPayload, right: ClusterReportPayload): number {
  return (
    Number(right.isInUse) - Number(left.isInUse) ||
    right.nodes - left.nodes ||
    compareText(left.clusterId, right.clusterId)
  );
}

/**
 * Returns the ID of the cluster that would stay, if it requires approval for each of the other's nodes. Then
 * there is no automatic merge, because those nodes would have no cluster while they wait.
 */
export function mergeBlocker(left: ClusterReportPayload, right: ClusterReportPayload): string | undefined {
  const [host, guest] = compareClusterReports(left, right) < 0 ? [left, right] : [right, left];
  const isGoing = guest.decision?.kind === "yields" || guest.decision?.kind === "dissolved";
  return host.needsApproval && !guest.isInUse && !isGoing ? host.clusterId : undefined;
}
