import type { ClusterNodeObject, SoftwareEnvironmentObject } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";

const CONDITIONS: readonly string[] = ["Ready", "StorageMounted", "HostConfigured"];

/** Trims a ClusterNode to the fields that this operator reads. Mesh, disk and link status, which are most of it, are dropped. */
export function trimClusterNode({ status, ...object }: ClusterNodeObject): ClusterNodeObject {
  if (status === undefined) return object;
  const { capabilities, addresses, slurm, storage, environments, conditions, versions } = status;
  const { architecture, cpu, cpuTopology, memory, tmpDiskMib, gpus, gpuDevices } = capabilities ?? {};
  return {
    ...object,
    status: {
      ...(cpu !== undefined && memory !== undefined && gpus !== undefined
        ? {
            capabilities: {
              cpu,
              memory,
              gpus,
              ...(architecture && { architecture }),
              ...(cpuTopology && { cpuTopology }),
              ...(tmpDiskMib !== undefined && { tmpDiskMib }),
              ...(gpuDevices && { gpuDevices }),
            },
          }
        : {}),
      ...(addresses && { addresses: addresses.filter(({ type }) => type === "Mesh") }),
      ...(slurm && { slurm }),
      ...(versions?.clusterOs !== undefined && { versions: { clusterOs: versions.clusterOs } }),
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

/** Trims a SoftwareEnvironment to its versions. */
export function trimEnvironment(object: SoftwareEnvironmentObject): SoftwareEnvironmentObject {
  const { id, versions, architectures } = object.status ?? {};
  const variants = architectures?.map(({ message: _, solution: __, ...variant }) => variant);
  return { ...object, spec: {}, status: { id, versions, ...(variants && { architectures: variants }) } };
}

/** Trims a Kubernetes Node to what decides which pods it takes. */
export function trimNode({ apiVersion, kind, metadata, spec, status }: Node): Node {
  const allocatable = status?.allocatable;
  return {
    apiVersion,
    kind,
    metadata,
    ...(spec && { spec }),
    ...(allocatable && { status: { allocatable } }),
  };
}
