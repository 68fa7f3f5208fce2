/** Determines which jobs slurmctld has saved. */
import type { SkippedIds } from "@cluster-os/api";
import { SlurmOutputError } from "../command-output.ts";

export const JOB_STATE_HEADER_BYTES = 35;

/** Reads the next job ID from job_state. The file covers all lower IDs. start-slurmctld describes the format. */
export function nextJobIdOf(header: Buffer): number {
  if (header.length < JOB_STATE_HEADER_BYTES || header.toString("latin1", 4, 20) !== "PROTOCOL_VERSION")
    throw new Error("cannot find the next job ID, because slurmctld's job_state has an unknown format");
  return header.readUInt32BE(31);
}

/** Arguments of squeue, which must print times in Unix seconds. */
export const SUBMIT_TIMES_ARGUMENTS = [
  "--all",
  "--states=all",
  "--noheader",
  "--Format=ArrayJobID:|,SubmitTime:|,RestartCnt:|",
] as const;

/** Submission times in milliseconds, by the ID of the job or array. A requeue resets the time, which then counts as 0. */
export function parseSubmitTimes(text: string): ReadonlyMap<number, number> {
  const times = new Map<number, number>();
  for (const line of text.split("\n").filter(Boolean)) {
    const [, id, seconds, restarts] = /^(\d+)\|(\d+)\|(\d+)\|$/.exec(line) ?? [];
    if (id === undefined) throw new SlurmOutputError("cannot parse a job in the output of squeue");
    const time = restarts === "0" ? Number(seconds) * 1000 : 0;
    times.set(Number(id), Math.min(time, times.get(Number(id)) ?? Infinity));
  }
  return times;
}

/** The log also has a line for each requeue. */
const FINISHED = /^JobId=(\d+) .* JobState=(?:COMPLETED|FAILED|CANCELLED|TIMEOUT|OUT_OF_MEMORY|DEADLINE) /;
/** The task ID of an array's pending remainder, which is cancelled as a whole. */
const NO_TASK = "4294967294";

/** Counts the finished tasks of each array in the completion log. A job that has finished as a whole counts as Infinity. */
export function parseFinishedTasks(log: string): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (const line of log.split("\n")) {
    const [, job] = FINISHED.exec(line) ?? [];
    if (job === undefined) continue;
    const [, id = job, task = NO_TASK] = / ArrayJobId=(\d+) ArrayTaskId=(\d+)/.exec(line) ?? [];
    counts.set(Number(id), (counts.get(Number(id)) ?? 0) + (task === NO_TASK ? Infinity : 1));
  }
  return counts;
}

export interface KnownJobs {
  readonly submitTimes: ReadonlyMap<number, number>;
  readonly finishedTasks: ReadonlyMap<number, number>;
}

/** A save can include jobs beyond its header's ID, and the completion log is written before the save. */
export function knownIn(
  { from, to }: Pick<SkippedIds, "from" | "to">,
  { submitTimes, finishedTasks }: KnownJobs,
): SkippedIds["known"] {
  return [...new Set([...submitTimes.keys(), ...finishedTasks.keys()])]
    .filter((id) => id >= from && id < to)
    .map((id) => {
      const tasks = submitTimes.has(id) ? Infinity : (finishedTasks.get(id) ?? Infinity);
      return tasks === Infinity ? { id } : { id, tasks };
    });
}

/** A job whose submitter waits for a confirmation. */
export interface Submission {
  readonly id: number;
  readonly tasks: number;
  /** When slurmctld returned the ID, in Unix milliseconds. */
  readonly acknowledgedMs: number;
}

/** More than rounding and clock differences, and less than a failover. */
const SAME_JOB_MS = 4000;

/** Returns undefined while the job is not saved yet. A majority must have had `savedBelow` before `known` was queried. */
export function confirmationOf(
  { id, tasks, acknowledgedMs }: Submission,
  savedBelow: number,
  { submitTimes, finishedTasks }: KnownJobs,
): "saved" | "lost" | undefined {
  const submittedMs = submitTimes.get(id);
  // A controller that starts without any saved job assigns the same IDs again.
  const isLost =
    submittedMs === undefined
      ? (finishedTasks.get(id) ?? 0) < tasks
      : submittedMs > acknowledgedMs + SAME_JOB_MS;
  if (isLost) return "lost";
  return id < savedBelow ? "saved" : undefined;
}
