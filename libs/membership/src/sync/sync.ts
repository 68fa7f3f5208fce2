import { createHash } from "node:crypto";
import { encodeCbor, type NodeId } from "@cluster-os/identity";
import { compareText } from "@cluster-os/std";
import type { RecordDigest, MemberDigest } from "../wire/message.ts";
import { supersedes, statusOf, type MemberState } from "../table/merge.ts";

/** Returns the digest for state comparisons. Suspicions are temporary, so a suspect counts as alive. */
export function digestOf(memberState: MemberState): MemberDigest {
  const { nodeId, incarnation } = memberState.statement;
  const status = statusOf(memberState);
  return { nodeId, incarnation, status: status === "suspect" ? "alive" : status };
}

/** Hashes the state. The result does not depend on the order in which it was learned. */
export function syncHash(members: readonly MemberDigest[], records: readonly RecordDigest[]): Uint8Array {
  const sorted = [...members].sort((left, right) => compareText(left.nodeId, right.nodeId));
  const text = encodeCbor([
    sorted.map(({ nodeId, incarnation, status }) => [nodeId, incarnation, status]),
    records.map(({ key, version, hash }) => [key, version, hash]),
  ]);
  return new Uint8Array(createHash("sha256").update(text).digest().subarray(0, 16));
}

/** Returns the members for which this node is ahead (`give`) and those for which the other node is (`want`). */
export function compareMembers(
  own: readonly MemberDigest[],
  others: readonly MemberDigest[],
): { readonly give: readonly NodeId[]; readonly want: readonly NodeId[] } {
  return { give: newerMembers(own, others), want: newerMembers(others, own) };
}

function newerMembers(left: readonly MemberDigest[], right: readonly MemberDigest[]): readonly NodeId[] {
  const known = new Map(right.map((digest) => [digest.nodeId, digest]));
  return left
    .filter((digest) => {
      const other = known.get(digest.nodeId);
      return other === undefined || supersedes(digest, other);
    })
    .map(({ nodeId }) => nodeId);
}
