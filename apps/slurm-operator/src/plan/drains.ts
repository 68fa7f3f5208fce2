import { SLURM_REASON_OWNER } from "@cluster-os/api";
import type { WishedDrain } from "@cluster-os/slurm";
import type { Machine } from "./machine.ts";

/**
 * The nodes on which no new job should start. Running jobs continue, and a node that is no longer listed is resumed. `behind`
 * names the nodes that lack the newest key.
 */
export function desiredDrains(
  members: readonly Machine[],
  all: readonly Machine[],
  behind: readonly string[],
): WishedDrain[] {
  const isOutage = isStorageOutage(all);
  const isAnyReporting = members.some(({ isSilent }) => isSilent !== true);
  return members.flatMap((machine) => {
    const why =
      whyDrained(machine, behind) ??
      whyUnhealthy(machine, isAnyReporting) ??
      whyWithoutHomes(machine, isOutage) ??
      machine.environmentProblem;
    return why === undefined ? [] : [{ node: machine.name, reason: `${SLURM_REASON_OWNER} ${why}` }];
  });
}

function whyDrained(machine: Machine, behind: readonly string[]): string | undefined {
  if (machine.isGone) return "the node has left the cluster";
  if (machine.isCordoned) return "cordoned in Kubernetes";
  if (machine.isExcluded) return "lacks the nodeLabels, and stays until the controller has moved";
  if (machine.refusesJobs === true) return "spec.roles does not include slurm-worker";
  return behind.includes(machine.name) ? "does not have the newest key" : undefined;
}

/** SLURM would send jobs to a dead node for minutes. If all nodes are silent, the fault is the API's. */
function whyUnhealthy({ isSilent, slurm }: Machine, isAnyReporting: boolean): string | undefined {
  return isSilent === true && isAnyReporting ? "the node has stopped reporting" : slurm?.healthProblem;
}

function whyWithoutHomes({ storageProblem }: Machine, isOutage: boolean): string | undefined {
  if (storageProblem === "Copying") return "copying local home directories";
  return storageProblem === "MountFailed" && !isOutage ? "cannot mount the shared file system" : undefined;
}

/** No node that is up can use the file system. A node cannot always tell this from a fault of its own. */
function isStorageOutage(machines: readonly Machine[]): boolean {
  return machines
    .filter(({ isReady, hasStorage }) => isReady && hasStorage === true)
    .every(({ storageProblem }) => storageProblem === "MountFailed" || storageProblem === "Unavailable");
}
