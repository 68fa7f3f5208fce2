import type { SlurmClusterSpec } from "@cluster-os/api";
import { compareText, type Timeouts } from "@cluster-os/std";

export interface Parameter {
  readonly name: string;
  readonly value: string;
}

/** Parameters that a spec may replace. */
const DEFAULTS: Readonly<Record<string, string>> = {
  // SLURM caches a user's groups this long, by default for ten minutes. Jobs would start with outdated memberships.
  GroupUpdateTime: "2",
  JobAcctGatherFrequency: "task=10",
  JobAcctGatherType: "jobacct_gather/linux",
  MpiDefault: "pmix",
  ProctrackType: "proctrack/linuxproc",
  // MPI pins memory, and slurmd's unit sets the limit for that.
  PropagateResourceLimitsExcept: "MEMLOCK",
  ReturnToService: "2",
  SchedulerParameters: "batch_sched_delay=0,sched_min_interval=0,bf_interval=1",
  ScronParameters: "enable",
  SelectType: "select/cons_tres",
  SelectTypeParameters: "CR_CPU_Memory",
  SlurmctldDebug: "info",
  SlurmctldTimeout: "10",
  SlurmdDebug: "info",
  // Jobs survive a network outage of two minutes. slurm-operator drains an unresponsive node much sooner.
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

/** SLURM's own defaults, scaled. SLURM logs a warning in every command if MessageTimeout is above 100. */
function scaledTimeouts(timeouts: Timeouts): Readonly<Record<string, string>> {
  if (timeouts.scale === 1) return {};
  return {
    BatchStartTimeout: String(timeouts.seconds(10)),
    MessageTimeout: String(Math.min(100, timeouts.seconds(10))),
    TCPTimeout: String(timeouts.seconds(2)),
  };
}

/** slurmd refuses to start if both this option and a cgroup enforce memory limits. */
function withoutOverMemoryKill({ name, value }: Parameter): readonly Parameter[] {
  if (name.toLowerCase() !== "jobacctgatherparams") return [{ name, value }];
  const rest = value.split(",").filter((option) => option.toLowerCase() !== "overmemorykill");
  return rest.length === 0 ? [] : [{ name, value: rest.join() }];
}

/** Either one sets the memory of a job that requests none. SLURM accepts only one of them. */
const DEFAULT_MEMORY_PARAMETERS = ["defmempercpu", "defmempernode"];

/**
 * Merges the defaults with the spec's parameters and sorts them. Names are compared case-insensitively, as in SLURM.
 * `memoryPerCpu` is the default memory per CPU in MiB, for jobs that request none.
 */
export function parametersOf(
  extra: SlurmClusterSpec["extraConfiguration"],
  memoryPerCpu: number | undefined,
  { hasStorage, isConfined }: Readonly<Record<"hasStorage" | "isConfined", boolean>>,
  timeouts: Timeouts,
): readonly Parameter[] {
  const configured = new Set(extra.map(({ name }) => name.toLowerCase()));
  const setsDefaultMemory =
    memoryPerCpu !== undefined && !DEFAULT_MEMORY_PARAMETERS.some((name) => configured.has(name));
  const defaults = {
    ...DEFAULTS,
    ...scaledTimeouts(timeouts),
    ...(isConfined && CONFINED),
    ...(hasStorage && WITH_STORAGE),
    ...(setsDefaultMemory && { DefMemPerCPU: String(memoryPerCpu) }),
  };
  const remaining = Object.entries(defaults)
    .filter(([name]) => !configured.has(name.toLowerCase()))
    .map(([name, value]) => ({ name, value }));
  return [...remaining, ...(isConfined ? extra.flatMap(withoutOverMemoryKill) : extra)].toSorted(
    (one, other) => compareText(one.name.toLowerCase(), other.name.toLowerCase()),
  );
}
