import type { MergerDecision, StandingPayload } from "@cluster-os/admission";
import { compareText } from "@cluster-os/std";

/*
 * Two clusters that were founded while they did not hear each other, and meet. One that nobody uses dissolves into the other. Each
 * decides in its own etcd, and neither can ask the other's; so the one that is to go says that it yields, under an ID, and goes only
 * when the other one's etcd holds an answer to this very ID.
 *
 * Why clusters never dissolve in a circle, two into each other included: a cluster's etcd holds one decision. Whoever dissolves has
 * yielded last, and its answer was written after that. Whoever gave the answer and dissolves itself has yielded after it, or the
 * answer would have taken the place of its yielding. So along a chain of clusters that dissolved, each yielded later than the one
 * before it; in a circle one would have yielded later than itself.
 */

export interface MergerObserved {
  readonly own: StandingPayload;
  /** What other clusters under the same join key said lately. One that said nothing is not in it, and nothing is done about it. */
  readonly others: readonly StandingPayload[];
  /** Whether what this cluster decided last has been in force for long enough that its API servers refuse new objects. */
  readonly isSettled: boolean;
  /** Whether a person gives this cluster up: then its machines may go where they have to wait for approval. */
  readonly isGivenUp: boolean;
}

export type MergerStep =
  | { readonly kind: "wait" }
  /** Take in nothing new, and ask that cluster to stay. */
  | { readonly kind: "yield"; readonly to: string }
  /** Promise it that this one stays. */
  | { readonly kind: "stay"; readonly other: string; readonly answers: MergerDecision["id"] }
  | { readonly kind: "dissolve"; readonly into: string }
  /** There is no reason any more to take in nothing new. */
  | { readonly kind: "resume" };

const WAIT = { kind: "wait" } as const;

/** The next thing to be decided about other clusters that were met. */
export function planMerger({ own, others, isSettled, isGivenUp }: MergerObserved): MergerStep {
  const { decision } = own;
  if (decision?.kind === "dissolved") return WAIT;
  const living = others.filter((other) => other.decision?.kind !== "dissolved");
  const [first] = living
    .filter(({ needsApproval }) => isGivenUp || !needsApproval)
    .toSorted(compareStandings);
  if (first && !own.isInUse && compareStandings(first, own) < 0)
    return planYielding(decision, first, isSettled);
  const asking = living.flatMap(({ clusterId, decision: asked }) =>
    asked?.kind === "yields" && asked.other === own.clusterId
      ? [{ other: clusterId, answers: asked.id }]
      : [],
  );
  const unanswered = asking.find(
    ({ answers }) => !(decision?.kind === "stays" && decision.answers === answers),
  );
  if (unanswered) return { kind: "stay", ...unanswered };
  return decision?.kind === "yields" ? { kind: "resume" } : WAIT;
}

function planYielding(
  decision: MergerDecision | undefined,
  { clusterId, decision: answer }: StandingPayload,
  isSettled: boolean,
): MergerStep {
  if (decision?.kind !== "yields" || decision.other !== clusterId) return { kind: "yield", to: clusterId };
  const isAgreed = answer?.kind === "stays" && answer.answers === decision.id;
  return isAgreed && isSettled ? { kind: "dissolve", into: clusterId } : WAIT;
}

/** Which of two clusters stays comes first: one that is in use, then the larger one, then the one with the lower ID. */
export function compareStandings(left: StandingPayload, right: StandingPayload): number {
  return (
    Number(right.isInUse) - Number(left.isInUse) ||
    right.nodes - left.nodes ||
    compareText(left.clusterId, right.clusterId)
  );
}

/**
 * Of two clusters the one that would stay, if a person has to let the other one's machines in there, one by one. Then neither goes by
 * itself, since they would be in no cluster meanwhile.
 */
export function barredBy(left: StandingPayload, right: StandingPayload): string | undefined {
  const [host, guest] = compareStandings(left, right) < 0 ? [left, right] : [right, left];
  const isGoing = guest.decision?.kind === "yields" || guest.decision?.kind === "dissolved";
  return host.needsApproval && !guest.isInUse && !isGoing ? host.clusterId : undefined;
}
