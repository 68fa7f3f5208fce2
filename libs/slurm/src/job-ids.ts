import { SlurmOutputError } from "./command-output.ts";

/** Arguments with which squeue lists every job that it knows. An array's tasks have the ID of the array. */
export const JOB_IDS_ARGUMENTS = ["--all", "--states=all", "--format=%F|%T"] as const;

const HEADER = "ARRAY_JOB_ID|STATE";

/** A job in any other state may still run, including one that is held after a requeue. */
const FINISHED = new Set([
  "BOOT_FAIL",
  "CANCELLED",
  "COMPLETED",
  "DEADLINE",
  "FAILED",
  "NODE_FAIL",
  "OUT_OF_MEMORY",
  "PREEMPTED",
  "TIMEOUT",
]);

/** The distinct IDs of unfinished jobs, in ascending order. Throws a {@link SlurmOutputError} for any other output. */
export function parseUnfinishedJobIds(text: string): readonly number[] {
  const [header, ...lines] = text.trimEnd().split("\n");
  if (header !== HEADER) throw new SlurmOutputError("cannot parse the output of squeue");
  const ids = lines.flatMap((line) => {
    const [, id, state] = /^(\d+)\|([A-Z_]+)$/.exec(line) ?? [];
    if (state === undefined) throw new SlurmOutputError("cannot parse a job in the output of squeue");
    return FINISHED.has(state) ? [] : [Number(id)];
  });
  return [...new Set(ids)].sort((a, b) => a - b);
}

/** The files with a batch job's variables and script, relative to slurmctld's state directory. */
export function jobFiles(id: number): readonly string[] {
  return ["environment", "script"].map((name) => `hash.${id % 10}/job.${id}/${name}`);
}
