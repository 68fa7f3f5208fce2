import { planIndex } from "@cluster-os/admission";
import type { NodeId } from "@cluster-os/identity";
import { NAMESPACE, nodeIndexObject } from "@cluster-os/api";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { RosterEntry } from "../../view.ts";
import { createOnce } from "../kube.ts";

/** The address plan has no free index. */
export class NoIndexLeftError extends Error {
  override readonly name = "NoIndexLeftError";
}

/** Reads the index objects from the API, as a map from index to node ID. */
async function listIndexes(kube: KubeClient): Promise<ReadonlyMap<number, string>> {
  const { items } = await kube.list(RESOURCES.configMap, { namespace: NAMESPACE });
  const indexes = new Map<number, string>();
  for (const { metadata, data } of items) {
    const index = /^node-index-([1-9][0-9]*)$/.exec(metadata.name)?.[1];
    if (index !== undefined) indexes.set(Number(index), data?.["nodeID"] ?? "");
  }
  return indexes;
}

/** Allocates an index for a node; see `planIndex`. Repeated calls return the same index. */
export async function takeIndex(
  kube: KubeClient,
  nodeId: NodeId,
  maxIndex: number,
  admitted: readonly RosterEntry[],
): Promise<number> {
  for (;;) {
    const plan = planIndex({ nodeId, maxIndex, taken: await listIndexes(kube), admitted });
    if (plan.kind === "none-left")
      throw new NoIndexLeftError(`all ${maxIndex} indexes of the address plan are taken`);
    const { kind, index } = plan;
    if (kind === "given" || (await createOnce(kube, nodeIndexObject(index, nodeId)))) return index;
  }
}
