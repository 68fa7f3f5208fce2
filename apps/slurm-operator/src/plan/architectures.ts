import type { ClusterNodes, SlurmNode } from "@cluster-os/slurm";
import { hasSlurm, type NodeInfo } from "./node-info.ts";

/** A node that is down or drained still counts, so that its architecture's jobs wait for it. */
export function planArchitectures(nodes: readonly SlurmNode[], nodeInfos: readonly NodeInfo[]): ClusterNodes {
  const members = nodeInfos.filter((node) => hasSlurm(node) && !node.isGone);
  const among = (infos: readonly NodeInfo[]): readonly SlurmNode[] => {
    const names = new Set(infos.map(({ name }) => name));
    return nodes.filter(({ name }) => names.has(name));
  };
  return {
    submitting: among(members),
    computing: among(members.filter((node) => !node.isExcluded && node.excludesWorkerRole !== true)),
  };
}
