import type { ClusterNodeObject, SoftwareEnvironmentObject } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";

const CONDITIONS: readonly string[] = ["Ready", "StorageMounted"];

/** What of a ClusterNode is looked at here: not its mesh, disks and links, which are most of it. */
export function keepOfClusterNode({ status, ...object }: ClusterNodeObject): ClusterNodeObject {
  if (status === undefined) return object;
  const { capabilities, addresses, slurm, storage, environments, conditions } = status;
  const { cpu, cpuTopology, memory, gpus, gpuDevices } = capabilities ?? {};
  return {
    ...object,
    status: {
      ...(cpu !== undefined && memory !== undefined && gpus !== undefined
        ? {
            capabilities: {
              cpu,
              memory,
              gpus,
              ...(cpuTopology && { cpuTopology }),
              ...(gpuDevices && { gpuDevices }),
            },
          }
        : {}),
      ...(addresses && { addresses: addresses.filter(({ type }) => type === "Mesh") }),
      ...(slurm && { slurm }),
      ...(storage && {
        storage: {
          mount: { state: storage.mount.state },
          ...(storage.home && { home: { state: storage.home.state } }),
        },
      }),
      ...(environments && {
        environments: { images: environments.images.map(({ id, state }) => ({ id, state })) },
      }),
      ...(conditions && { conditions: conditions.filter(({ type }) => CONDITIONS.includes(type)) }),
    },
  };
}

/** Of a SoftwareEnvironment, only the versions matter here. */
export function keepOfEnvironment(object: SoftwareEnvironmentObject): SoftwareEnvironmentObject {
  return { ...object, spec: {}, status: { id: object.status?.id, versions: object.status?.versions } };
}

/** What of a Kubernetes Node is looked at here: whether it is cordoned. */
export function keepOfNode({ apiVersion, kind, metadata, spec }: Node): Node {
  return { apiVersion, kind, metadata, ...(spec?.unschedulable && { spec: { unschedulable: true } }) };
}
