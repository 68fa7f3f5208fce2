import {
  JupyterHub,
  NAMESPACE,
  SharedFilesystem,
  SlurmCluster,
  type JupyterHubObject,
  type SharedFilesystemObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { RESOURCES, resourceOfDefinition, type KubeClient } from "@cluster-os/kube";
import type { Services } from "./overview.ts";
import { podTargets, type TargetGroup } from "./targets.ts";

export async function readServices(kube: KubeClient, signal: AbortSignal): Promise<Services> {
  const name = { name: "default" };
  const storage = await kube.find(resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem), name, {
    signal,
  });
  const slurm = await kube.find(resourceOfDefinition<SlurmClusterObject>(SlurmCluster), name, { signal });
  const hub = await kube.find(resourceOfDefinition<JupyterHubObject>(JupyterHub), name, { signal });
  return {
    storage: storage?.spec?.disabled === true ? undefined : storage?.status,
    slurm: slurm?.status,
    hub: hub?.status,
  };
}

export async function readPodTargets(kube: KubeClient, signal: AbortSignal): Promise<readonly TargetGroup[]> {
  const selections = [
    { namespace: NAMESPACE },
    { namespace: "kube-system", labelSelector: "kubernetes.io/service-name=kube-dns" },
  ];
  const lists = await Promise.all(
    selections.map((selection) =>
      kube.list(RESOURCES.endpointSlice, { ...selection, resourceVersion: "0", signal }),
    ),
  );
  return podTargets(lists.flatMap(({ items }) => items));
}
