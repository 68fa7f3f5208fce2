import type { SlurmNodeSettings } from "@cluster-os/api";

/**
 * The limits for all jobs of a node together, as properties of slurmd's unit in the format of `systemctl show`; see
 * systemd.resource-control(5). `MemoryMax` is in bytes, and `AllowedCPUs` is a range of logical CPUs.
 */
export interface JobLimits {
  readonly MemoryMax: string;
  readonly AllowedCPUs: string;
}

/**
 * Gives jobs the last CPUs, because the first one handles the node's devices. With a CPU set instead of a quota, programs start the
 * right number of threads, and no thread is throttled while others wait for it.
 *
 * Confined jobs run outside the unit: SLURM chooses their cores, and slurm-job-cgroup limits their total memory.
 */
export function jobLimits(
  { cpus, cores, memoryMib }: Pick<SlurmNodeSettings, "cpus" | "cores" | "memoryMib">,
  cpuCount: number,
): JobLimits {
  const first = cores ? 0 : Math.max(0, cpuCount - cpus);
  const last = cpuCount - 1;
  return {
    MemoryMax: String(memoryMib * 2 ** 20),
    AllowedCPUs: first === last ? String(last) : `${first}-${last}`,
  };
}

export function isSameLimits(one: JobLimits, other: JobLimits): boolean {
  return one.MemoryMax === other.MemoryMax && one.AllowedCPUs === other.AllowedCPUs;
}
