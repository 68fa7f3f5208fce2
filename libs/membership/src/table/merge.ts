import { compareBytes } from "@cluster-os/std";
import type { MemberStatus } from "./member.ts";
import type { Statement } from "../wire/records.ts";

/** What other nodes claim about one incarnation of a node. */
export type AccusationKind = "suspect" | "failed";

/** The stored state of a node: its newest statement, and the most severe accusation of that statement. */
export interface MemberState {
  readonly statement: Statement;
  readonly accusation: AccusationKind | undefined;
}

/** Within one incarnation the higher rank wins. A higher incarnation wins over any rank (SWIM section 4.2). */
const RANKS = { alive: 0, suspect: 1, failed: 2, left: 3 } as const satisfies Record<MemberStatus, number>;

export function statusOf(memberState: MemberState): MemberStatus {
  return memberState.statement.kind === "left" ? "left" : (memberState.accusation ?? "alive");
}

/** Whether the left (incarnation, status) pair takes precedence over the right one. */
export function supersedes(
  left: { readonly incarnation: number; readonly status: MemberStatus },
  right: { readonly incarnation: number; readonly status: MemberStatus },
): boolean {
  return (left.incarnation - right.incarnation || RANKS[left.status] - RANKS[right.status]) > 0;
}

/** Merges a node's own statement. Returns undefined if it changes nothing. */
export function mergeStatement(
  current: MemberState | undefined,
  received: Statement,
): MemberState | undefined {
  if (!current) return { statement: received, accusation: undefined };
  const newer = compareStatements(received, current.statement);
  if (newer <= 0) return undefined;
  const isSameClaim =
    received.incarnation === current.statement.incarnation && received.kind === current.statement.kind;
  return { statement: received, accusation: isSameClaim ? current.accusation : undefined };
}

/**
 * Merges an accusation. Returns undefined if it changes nothing. It applies only to the stored incarnation.
 * An older one was already refuted. A newer one has no signed statement, and accepting it would let an
 * accuser put a node so far ahead that it could never refute.
 */
export function mergeAccusation(
  current: MemberState | undefined,
  accusation: { readonly kind: AccusationKind; readonly incarnation: number },
): MemberState | undefined {
  if (current?.statement.kind !== "alive" || current.statement.incarnation !== accusation.incarnation)
    return undefined;
  if (RANKS[accusation.kind] <= RANKS[statusOf(current)]) return undefined;
  return { statement: current.statement, accusation: accusation.kind };
}

/**
 * Two statements of the same kind and incarnation should never differ. If they do, all nodes must pick the
 * same one.
 */
function compareStatements(left: Statement, right: Statement): number {
  return (
    left.incarnation - right.incarnation ||
    RANKS[left.kind] - RANKS[right.kind] ||
    compareBytes(left.bytes, right.bytes)
  );
}
