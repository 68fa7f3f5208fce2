import { STORAGE_MEMORY_MIB, type SlurmClusterSpec, type SlurmNodeSettings } from "@cluster-os/api";
import { wholeCores, type CoreShare } from "./cores.ts";
import type { SlurmNode } from "./nodes.ts";

/** A node's CPUs and memory, divided between jobs and pods. */
export interface Share {
  readonly jobs: { readonly cpus: number; readonly memoryMib: number };
  /** Everything that is not the jobs'. */
  readonly pods: { readonly cpus: number; readonly memoryMib: number };
  /** Absent if the node's topology is unknown. */
  readonly cores?: CoreShare["layout"];
  /** What the kubelet withholds from pods. If absent, the jobs' share. */
  readonly reserved?: NonNullable<SlurmNodeSettings["reserved"]>;
}

/** One resource of a node: what jobs get, and what the kubelet withholds. */
interface Split {
  readonly jobs: number;
  readonly reserved: number;
}

/*
 * Every node budgets for every role. Any node can become a server or store data at any time, and a share that shrank then would
 * kill running jobs. The control plane runs in pods, so other pods can use its budget on a worker.
 */
/** The kernel, our host daemons, the kubelet, containerd and SLURM's daemons. */
const SYSTEM = { milliCpus: 200, memoryMib: 768 };
/** Ceph's daemons and its client. */
const STORAGE = { milliCpus: 200, memoryMib: STORAGE_MEMORY_MIB.busy };
/** The requests of the static pods, CoreDNS and the operators, and the kubelet's eviction threshold. */
const CONTROL_PLANE = { milliCpus: 800, memoryMib: 1024 };

/** The largest fraction of the remainder that jobs get. */
const JOBS_FRACTION = 0.75;
/** Room for a notebook and its hub, which pods get first. Of memory, they get at most half of what is left this way. */
const USER_PODS = { milliCpus: 800, memoryMib: 2048 };
/** What jobs, and pods beside the control plane, still get on a node that is too small for all budgets. */
const MIN_MEMORY_MIB = 512;

/** What pods keep under an explicit percentage. Of memory, three quarters of a small node at most. */
const PODS_KEEP = { cpus: 1, memoryMib: 2048, memoryPercent: 75 };

/**
 * Divides a node based only on its hardware. An explicit percentage refers to the whole node. Without one, the budgets of the
 * system, the control plane and storage are subtracted first. Jobs get whole CPUs, or whole cores if the topology is known, and
 * at least one.
 */
export function shareOf(
  {
    cpus,
    memoryMib,
    topology,
    cacheMib = 0,
  }: Pick<SlurmNode, "cpus" | "memoryMib" | "topology" | "cacheMib">,
  { cpuPercent, memoryPercent }: Omit<SlurmClusterSpec["resources"], "gpuPercent">,
): Share {
  const most = cpuPercent === undefined ? automaticCpus(cpus) : explicitCpus(cpus, cpuPercent);
  const cores = topology && wholeCores(cpus, topology, most);
  const { cpus: counted, occupied } = cores ?? { cpus: most, occupied: most };
  const milliCpus = reservedMilliCpus(cpus, occupied, cpuPercent !== undefined);
  const memory =
    memoryPercent === undefined
      ? automaticMemory(memoryMib, cacheMib)
      : explicitMemory(memoryMib, memoryPercent);
  const jobs = { cpus: counted, memoryMib: memory.jobs };
  const isExplicit = cpuPercent !== undefined && memoryPercent !== undefined;
  return {
    jobs,
    pods: { cpus: cpus - occupied, memoryMib: Math.max(0, memoryMib - jobs.memoryMib) },
    ...(cores && { cores: cores.layout }),
    ...((!isExplicit || counted !== occupied) && { reserved: { milliCpus, memoryMib: memory.reserved } }),
  };
}

function automaticCpus(cpus: number): number {
  const left = cpus * 1000 - SYSTEM.milliCpus - STORAGE.milliCpus - CONTROL_PLANE.milliCpus;
  return atLeastOne(Math.floor(Math.min(left * JOBS_FRACTION, left - USER_PODS.milliCpus) / 1000));
}

/** On the smallest nodes, pods are also scheduled onto the jobs' CPUs: that slows both, but stops neither. */
function reservedMilliCpus(cpus: number, ofJobs: number, isExplicit: boolean): number {
  if (isExplicit) return ofJobs < cpus ? ofJobs * 1000 : 0;
  const spare = cpus * 1000 - CONTROL_PLANE.milliCpus - USER_PODS.milliCpus;
  return Math.max(0, Math.min(ofJobs * 1000 + SYSTEM.milliCpus + STORAGE.milliCpus, spare));
}

/**
 * Splits memory, in MiB. On a small node the host's budget shrinks, because the kubelet rejects a control plane that does not
 * fit.
 */
function automaticMemory(memoryMib: number, cacheMib: number): Split {
  const host = SYSTEM.memoryMib + STORAGE.memoryMib + cacheMib;
  const left = memoryMib - host - CONTROL_PLANE.memoryMib;
  const most = Math.min(left * JOBS_FRACTION, left - Math.min(USER_PODS.memoryMib, left / 2));
  const jobs = atLeastOne(Math.floor(Math.max(most, Math.min(MIN_MEMORY_MIB, memoryMib / 4))));
  const spare = memoryMib - CONTROL_PLANE.memoryMib - MIN_MEMORY_MIB;
  return { jobs, reserved: Math.max(jobs, Math.min(jobs + host, spare)) };
}

function explicitCpus(cpus: number, percent: number): number {
  return atLeastOne(Math.min(Math.floor((cpus * percent) / 100), cpus - PODS_KEEP.cpus));
}

function explicitMemory(memoryMib: number, percent: number): Split {
  const kept = Math.min(PODS_KEEP.memoryMib, Math.floor((memoryMib * PODS_KEEP.memoryPercent) / 100));
  const jobs = atLeastOne(Math.min(Math.floor((memoryMib * percent) / 100), memoryMib - kept));
  return { jobs, reserved: jobs };
}

/**
 * Returns the default memory per CPU in MiB, such that jobs on all CPUs of any node fit into its memory. Undefined if there are
 * no nodes. Rounded down by at most an eighth, because identical nodes differ by a few MiB and each new value makes slurmctld
 * reload its configuration.
 */
export function memoryPerCpu(nodes: readonly Share["jobs"][]): number | undefined {
  if (nodes.length === 0) return undefined;
  const least = Math.min(...nodes.map(({ cpus, memoryMib }) => atLeastOne(memoryMib / cpus)));
  const step = 2 ** Math.max(0, Math.floor(Math.log2(least)) - 3);
  return Math.floor(least / step) * step;
}

function atLeastOne(amount: number): number {
  return Math.max(1, amount);
}
