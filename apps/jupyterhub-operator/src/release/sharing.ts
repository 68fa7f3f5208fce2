import { SLURM_CLUSTER_NAME, SlurmCluster, type SlurmClusterObject } from "@cluster-os/api";
import type { HubSharing } from "@cluster-os/jupyter-hub-config";
import { resourceOfDefinition, when, type KubeClient } from "@cluster-os/kube";

/** With Pool, a percentage of CPUs or memory still splits the nodes. */
export function hubSharing(cluster: Pick<SlurmClusterObject, "spec" | "status"> | undefined): HubSharing {
  if (cluster?.status?.sharing !== "Pool") return {};
  const { resources } = (cluster.spec ?? {}) as { readonly resources?: Readonly<Record<string, unknown>> };
  const isSplit = resources?.["cpuPercent"] !== undefined || resources?.["memoryPercent"] !== undefined;
  return { isPooled: true, podsBorrow: !isSplit };
}

/** During an upgrade, this operator can run before the chart that lets it read the SlurmCluster. That cluster is not pooled. */
export async function readSharing(client: KubeClient, signal: AbortSignal): Promise<HubSharing> {
  const cluster = await client
    .find(resourceOfDefinition<SlurmClusterObject>(SlurmCluster), { name: SLURM_CLUSTER_NAME }, { signal })
    .catch(when(({ status }) => status === 403, undefined));
  return hubSharing(cluster);
}
