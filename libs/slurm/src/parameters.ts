import type { SlurmClusterSpec } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";

export interface Parameter {
  readonly name: string;
  readonly value: string;
}

/** Parameters that a spec may replace. */
const DEFAULTS: Readonly<Record<string, string>> = {
  JobAcctGatherFrequency: "task=10",
  JobAcctGatherType: "jobacct_gather/linux",
  MpiDefault: "pmix",
  ProctrackType: "proctrack/linuxproc",
  // MPI pins memory; slurmd's unit says how much.
  PropagateResourceLimitsExcept: "MEMLOCK",
  ReturnToService: "2",
  SchedulerParameters: "batch_sched_delay=0,sched_min_interval=0,bf_interval=1",
  SelectType: "select/cons_tres",
  SelectTypeParameters: "CR_CPU_Memory",
  SlurmctldDebug: "info",
  SlurmctldTimeout: "10",
  SlurmdDebug: "info",
  // Jobs survive a network outage of two minutes. slurm-operator drains a silent node much sooner.
  SlurmdTimeout: "300",
  TaskPlugin: "task/none",
};

/**
 * A process that waits for stalled storage may not be killable. SLURM drains its node permanently after this many seconds, 60 by
 * default. Until then the job is only completing, and ends when the storage responds.
 */
const WITH_STORAGE = { UnkillableStepTimeout: "43200" };

/** Whole cores are allocated, so that no two jobs share the threads of one. */
const CONFINED = {
  ProctrackType: "proctrack/cgroup",
  SelectTypeParameters: "CR_Core_Memory",
  TaskPlugin: "task/cgroup,task/affinity",
};

/** slurmd refuses to start if both this option and a cgroup enforce memory limits. */
function withoutOverMemoryKill({ name, value }: Parameter): readonly Parameter[] {
  if (name.toLowerCase() !== "jobacctgatherparams") return [{ name, value }];
  const rest = value.split(",").filter((option) => option.toLowerCase() !== "overmemorykill");
  return rest.length === 0 ? [] : [{ name, value: rest.join() }];
}

/** Either says what memory a job has that asks for none: SLURM takes one of them. */
const MEMORY_OF_JOBS = ["defmempercpu", "defmempernode"];

/**
 * All of them, sorted without regard to capitals, each name once: SLURM does not tell capitals. `memoryPerCpu` is in MiB: what a job has
 * for each processor if it does not say.
 */
export function parametersOf(
  extra: SlurmClusterSpec["extraConfiguration"],
  memoryPerCpu: number | undefined,
  { hasStorage, isConfined }: Readonly<Record<"hasStorage" | "isConfined", boolean>>,
): readonly Parameter[] {
  const given = new Set(extra.map(({ name }) => name.toLowerCase()));
  const isOurs = memoryPerCpu !== undefined && !MEMORY_OF_JOBS.some((name) => given.has(name));
  const defaults = {
    ...DEFAULTS,
    ...(isConfined && CONFINED),
    ...(hasStorage && WITH_STORAGE),
    ...(isOurs && { DefMemPerCPU: String(memoryPerCpu) }),
  };
  const kept = Object.entries(defaults)
    .filter(([name]) => !given.has(name.toLowerCase()))
    .map(([name, value]) => ({ name, value }));
  return [...kept, ...(isConfined ? extra.flatMap(withoutOverMemoryKill) : extra)].toSorted((one, other) =>
    compareText(one.name.toLowerCase(), other.name.toLowerCase()),
  );
}
