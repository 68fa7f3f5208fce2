import {
  avoidsControlPlane,
  GPU_FILE,
  wantsRole,
  type Architecture,
  type ClusterNodeObject,
  type SlurmClusterSpec,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";

/** A GPU as a ClusterNode reports it. */
export interface SlurmGpu {
  /** PCI address. */
  readonly address: string;
  /** The device file that jobs use, or undefined if there is none yet. */
  readonly file?: string;
  readonly vendor?: "NVIDIA" | "AMD" | "Intel";
  /** PCI device ID. */
  readonly device?: string;
  readonly model?: string | undefined;
  readonly integrated?: boolean | undefined;
}

/** The properties of a node that SLURM's configuration depends on. */
export interface SlurmNode {
  readonly name: string;
  /** From the spec of its ClusterNode. */
  readonly labels: Readonly<Record<string, string>>;
  /** Absent on a node of an older release. */
  readonly architecture?: Architecture;
  readonly cpus: number;
  /** `cores` counts those of all sockets. Absent on a node of release 0.1.0. */
  readonly topology?: { readonly sockets: number; readonly cores: number };
  readonly memoryMib: number;
  /** Absent on a node of an older release. */
  readonly tmpDiskMib?: number;
  readonly gpus: readonly SlurmGpu[];
  /** Whether the node has the package cluster-os-storage. */
  readonly hasStorage?: boolean;
  /** Roles that its `spec.roles` rules out, and for which it therefore reserves no memory. */
  readonly avoidsStorage?: boolean;
  readonly avoidsControlPlane?: boolean;
  /** What it reserves for storage beyond STORAGE_MEMORY_MIB. */
  readonly cacheMib?: number;
}

const KIB: Readonly<Record<string, number>> = { "": 1 / 1024, Ki: 1, Mi: 1024, Gi: 1024 ** 2, Ti: 1024 ** 3 };

/** Extracts the SlurmNode from a ClusterNode. Returns undefined until the node has reported its capabilities. */
export function slurmNodeOf(node: ClusterNodeObject): SlurmNode | undefined {
  const { metadata, spec, status } = node;
  const capabilities = status?.capabilities;
  if (capabilities === undefined || capabilities.cpu < 1) return undefined;
  const [, amount = "0", unit = ""] = /^([0-9]+)(Ki|Mi|Gi|Ti)?$/.exec(capabilities.memory) ?? [];
  return {
    name: metadata.name,
    labels: spec?.labels ?? {},
    ...(capabilities.architecture && { architecture: capabilities.architecture }),
    cpus: capabilities.cpu,
    ...(capabilities.cpuTopology && { topology: capabilities.cpuTopology }),
    memoryMib: Math.floor((Number(amount) * (KIB[unit] ?? 0)) / 1024),
    ...(capabilities.tmpDiskMib !== undefined && { tmpDiskMib: capabilities.tmpDiskMib }),
    gpus: (capabilities.gpuDevices ?? []).map(({ file, driver: _, ...gpu }) => ({
      ...gpu,
      // The API server also rejects other paths.
      ...(file !== undefined && GPU_FILE.test(file) && { file }),
    })),
    ...(status?.storage && { hasStorage: true }),
    ...(!wantsRole(node, "storage") && { avoidsStorage: true }),
    ...(avoidsControlPlane(node) && { avoidsControlPlane: true }),
  };
}

/** Returns the nodes that have all of the labels, sorted by name. The node `alwaysIncluded` is selected regardless. */
export function selectNodes(
  nodes: readonly SlurmNode[],
  labels: SlurmClusterSpec["nodeLabels"] = {},
  alwaysIncluded?: string,
): readonly SlurmNode[] {
  return nodes
    .filter(
      (node) =>
        node.name === alwaysIncluded ||
        Object.entries(labels).every(([name, value]) => node.labels[name] === value),
    )
    .toSorted((one, other) => compareText(one.name, other.name));
}
