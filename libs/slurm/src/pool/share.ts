import {
  STORAGE_MEMORY_MIB,
  type Partition,
  type SlurmClusterSpec,
  type SlurmNodeSettings,
} from "@cluster-os/api";
import { wholeCores } from "../cores.ts";
import type { SlurmNode } from "../nodes.ts";
import { partitionsOf } from "../partitions.ts";
import type { Share } from "../share.ts";
import { isPooled } from "../sharing.ts";

/** A node's reserve in MiB. docs/reference/slurm-nodes.md compares it with the measured use. */
const RESERVE = {
  system: 736,
  storage: STORAGE_MEMORY_MIB.idle,
  systemPods: 640,
  controlPlane: 640,
  evictionThreshold: 100,
};
/** Page tables and system pods grow with a node, so each gets this fraction of the memory above `fromMib`. */
const LARGE_NODE = { fromMib: 32 * 1024, fraction: 1 / 64 };
/** The pool of a node that is too small for the reserve, unless that is more than a quarter of the node. */
const SMALLEST_MIB = 512;

export type PooledShare = Pick<Share, "jobs" | "cores" | "reserved"> & Pick<SlurmNodeSettings, "pool">;

/** Gives SLURM every core, and all memory but the reserve. Returns undefined if the node keeps a fixed split. */
export function pooledShareOf(node: SlurmNode, spec: SlurmClusterSpec): PooledShare | undefined {
  const { cpuPercent, memoryPercent } = spec.resources;
  const partition = lendingPartition(node, spec);
  if (!isPooled(spec) || (cpuPercent ?? memoryPercent) !== undefined || !partition) return undefined;
  const { cpus, topology } = node;
  const cores = topology && wholeCores(cpus, topology, cpus);
  const { memoryMib, hostMib, allowanceMib } = divideMemory(node);
  return {
    jobs: { cpus: cores?.cpus ?? cpus, memoryMib },
    ...(cores && { cores: cores.layout }),
    // An older node-agent ignores `pool`, and withholds SLURM's part through the kubelet.
    reserved: { milliCpus: 0, memoryMib: memoryMib + hostMib },
    pool: { hostMib, allowanceMib, partition: partition.name, maxTime: partition.maxTime },
  };
}

function divideMemory(node: SlurmNode): Record<"memoryMib" | "hostMib" | "allowanceMib", number> {
  const extra = Math.floor(Math.max(0, node.memoryMib - LARGE_NODE.fromMib) * LARGE_NODE.fraction);
  const { cacheMib = 0 } = node;
  const backup = node.avoidsControlPlane ? 0 : Math.floor(cacheMib / 2);
  const host = RESERVE.system + (node.avoidsStorage ? 0 : RESERVE.storage + cacheMib) + backup + extra;
  const pods = RESERVE.systemPods + (node.avoidsControlPlane ? 0 : RESERVE.controlPlane) + extra;
  const usable = node.memoryMib - RESERVE.evictionThreshold;
  const memoryMib = Math.max(1, usable - host - pods, Math.min(SMALLEST_MIB, Math.floor(node.memoryMib / 4)));
  // The host's part shrinks first, because the kubelet rejects a control plane that does not fit.
  const allowanceMib = Math.max(0, Math.min(pods, usable - memoryMib));
  return { memoryMib, allowanceMib, hostMib: Math.max(0, usable - memoryMib - allowanceMib) };
}

/** In an exclusive partition, the smallest loan would take the whole node. */
function lendingPartition(node: SlurmNode, spec: SlurmClusterSpec): Partition | undefined {
  const shared = partitionsOf(node, spec).filter(({ exclusive }) => !exclusive);
  const open = shared.filter(({ state }) => state === "Up");
  return open.find((partition) => partition.default) ?? open[0] ?? shared[0];
}
