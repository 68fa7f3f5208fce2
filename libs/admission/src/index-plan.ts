import type { NodeId } from "@cluster-os/identity";
import type { RosterEntry } from "./roster.ts";

/** The inputs for allocating an index to a node. */
export interface IndexFacts {
  readonly nodeId: NodeId;
  /** The highest index of the address plan. The lowest is 1. */
  readonly maxIndex: number;
  /** Node IDs by index, according to the objects in the API. */
  readonly taken: ReadonlyMap<number, string>;
  /** The nodes admitted by signed records. These take precedence, because they survive a restore of etcd. */
  readonly admitted: readonly Pick<RosterEntry, "nodeId" | "index">[];
}

export type IndexPlan =
  /** The node already has this index. */
  | { readonly kind: "given"; readonly index: number }
  /** The node gets this index once the API object is created. If another server creates it first, plan again. */
  | { readonly kind: "take"; readonly index: number }
  | { readonly kind: "none-left" };

/**
 * Plans a node's index. A node keeps its existing index, and otherwise gets the lowest free one. The API
 * creates each name only once, so concurrent servers allocate different indexes and an etcd minority
 * allocates none.
 */
export function planIndex({ nodeId, maxIndex, taken, admitted }: IndexFacts): IndexPlan {
  const owners = new Map([...taken, ...admitted.map((entry) => [entry.index, entry.nodeId] as const)]);
  for (const [index, owner] of owners)
    if (owner === nodeId) return { kind: taken.has(index) ? "given" : "take", index };
  for (let index = 1; index <= maxIndex; index += 1) if (!owners.has(index)) return { kind: "take", index };
  return { kind: "none-left" };
}
