import { SLURM_REASON_OWNER } from "@cluster-os/api";
import type { DesiredDrain } from "@cluster-os/slurm";
import type { NodeInfo } from "./node-info.ts";

/**
 * The nodes on which no new job should start. Running jobs continue, and a node that is no longer listed is resumed. `behind`
 * names the nodes that lack the newest key.
 */
export function desiredDrains(
  members: readonly NodeInfo[],
  all: readonly NodeInfo[],
  behind: readonly string[],
): DesiredDrain[] {
  const isOutage = isStorageOutage(all);
  const isAnyReporting = members.some(({ isUnresponsive }) => isUnresponsive !== true);
  return members.flatMap((node) => {
    const why =
      whyDrained(node, behind) ??
      whyUnhealthy(node, isAnyReporting) ??
      whyWithoutHomes(node, isOutage) ??
      (node.isCatchingUp ? "installing the packages and files of spec.hosts" : node.environmentProblem);
    return why === undefined ? [] : [{ node: node.name, reason: `${SLURM_REASON_OWNER} ${why}` }];
  });
}

function whyDrained(node: NodeInfo, behind: readonly string[]): string | undefined {
  if (node.isGone) return "the node has left the cluster";
  if (node.isCordoned) return "cordoned in Kubernetes";
  if (node.isExcluded) return "lacks the nodeLabels, and stays until the controller has moved";
  if (node.excludesWorkerRole === true) return "spec.roles does not include slurm-worker";
  return behind.includes(node.name) ? "does not have the newest key" : undefined;
}

/** SLURM would send jobs to a dead node for minutes. If all nodes are unresponsive, the API is at fault. */
function whyUnhealthy({ isUnresponsive, slurm }: NodeInfo, isAnyReporting: boolean): string | undefined {
  return isUnresponsive === true && isAnyReporting ? "the node has stopped reporting" : slurm?.healthProblem;
}

function whyWithoutHomes({ storageProblem }: NodeInfo, isOutage: boolean): string | undefined {
  if (storageProblem === "Copying") return "copying local home directories";
  return storageProblem === "MountFailed" && !isOutage ? "cannot mount the shared file system" : undefined;
}

/** No node that is up can use the file system. A node cannot always tell this from a fault of its own. */
function isStorageOutage(nodeInfos: readonly NodeInfo[]): boolean {
  return nodeInfos
    .filter(({ isReady, hasStorage }) => isReady && hasStorage === true)
    .every(({ storageProblem }) => storageProblem === "MountFailed" || storageProblem === "Unavailable");
}
