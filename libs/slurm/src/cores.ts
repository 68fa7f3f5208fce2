import type { SlurmNodeSettings } from "@cluster-os/api";
import type { SlurmNode } from "./nodes.ts";

export interface CoreShare {
  readonly layout: NonNullable<SlurmNodeSettings["cores"]>;
  /** The CPUs that SLURM counts on the jobs' cores. */
  readonly cpus: number;
  /** The logical CPUs that those cores really have. More than `cpus` on a hybrid CPU. */
  readonly occupied: number;
}

/**
 * Selects the whole cores that fit into `maxCpus` logical CPUs, and at least one. SLURM withholds the last cores of each socket.
 *
 * SLURM supports one thread count per node. On a hybrid CPU, whose first cores have a second thread and whose last ones do not,
 * it uses one thread of each core.
 */
export function wholeCores(
  cpus: number,
  topology: NonNullable<SlurmNode["topology"]>,
  maxCpus: number,
): CoreShare {
  const cores = Math.min(topology.cores, cpus);
  const sockets = cores % topology.sockets === 0 ? topology.sockets : 1;
  const threads = Math.floor(cpus / cores);
  const wider = cpus % cores;
  const count = Math.max(1, Math.floor(maxCpus / (threads + 1)), Math.floor((maxCpus - wider) / threads));
  return {
    layout: { sockets, perSocket: cores / sockets, threads, withheld: cores - count },
    cpus: count * threads,
    occupied: count * threads + Math.min(count, wider),
  };
}
