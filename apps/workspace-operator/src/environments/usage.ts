/** The jobs and pods that may use a version. */
import { posix } from "node:path";
import { ENVIRONMENTS_ROOT, findCondition, type ClusterNodeObject } from "@cluster-os/api";
import { keyOf } from "@cluster-os/kube";
import type { Pod } from "../volumes/objects.ts";

/** The unfinished SLURM jobs. Both IDs are 0 if there are none. */
export interface Jobs {
  readonly lowest: number;
  readonly highest: number;
  /** The versions that they name. */
  readonly versions: readonly string[];
}

export const NO_JOBS: Jobs = { lowest: 0, highest: 0, versions: [] };

/** Returns undefined unless the current controller reports its queue, or the cluster has no SLURM. */
export function jobsOf(nodes: readonly ClusterNodeObject[], hasController: boolean): Jobs | undefined {
  if (!hasController && nodes.every(({ status }) => status?.slurm === undefined)) return NO_JOBS;
  const epoch = Math.max(...nodes.map(({ status }) => status?.slurm?.controller?.epoch ?? 0));
  const { jobIds, jobEnvironments } =
    nodes
      .filter(({ status }) => findCondition(status?.conditions, "Ready")?.status === "True")
      .map(({ status }) => status?.slurm?.controller)
      .find((report) => report?.running === true && report.epoch === epoch) ?? {};
  if (jobIds?.highest === 0) return NO_JOBS;
  return jobIds && jobEnvironments && { ...jobIds, versions: jobEnvironments };
}

/** An unfinished pod that sees the host's environments without a claim, as notebooks do. */
export interface HostPod {
  readonly name: string;
  readonly createdAt: number;
  /** Everything in its spec that looks like the ID of a version. */
  readonly versions: readonly string[];
}

export function hostPodOf({ metadata, spec }: Pod): HostPod | undefined {
  const seesEnvironments = spec.volumes?.some(
    ({ hostPath }) => hostPath && posix.normalize(`${hostPath.path}/`).startsWith(`${ENVIRONMENTS_ROOT}/`),
  );
  if (seesEnvironments !== true) return undefined;
  return {
    name: keyOf(metadata),
    createdAt: Date.parse(metadata.creationTimestamp ?? "") || 0,
    versions: JSON.stringify(spec).match(/\b[0-9a-f]{16}\b/g) ?? [],
  };
}
