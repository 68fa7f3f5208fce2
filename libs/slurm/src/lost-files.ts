/** Decides what happens to the jobs of a node whose open files on shared storage have failed. */
import type { StorageFilesLost } from "@cluster-os/api";
import { SlurmOutputError } from "./command-output.ts";

/** None of these fields is text that a user chose. */
const FIELDS = ["JobArrayID", "State", "StartTime", "EndTime", "BatchFlag", "Requeue"];
const LINE = /^(\d+(?:[_+]\d+)?)\|([A-Z_]+)\|(\S+)\|(\S+)\|(\d+)\|(\d+)\|$/;

const UNFINISHED = ["RUNNING", "SUSPENDED", "STOPPED"];
/** Excludes cancelled and timed-out jobs: they cannot be mistaken for successful ones, and their users want no restart. */
const EXITED = ["COMPLETED", "FAILED"];

export interface LostFilesAction {
  readonly job: string;
  /** For the job's AdminComment. */
  readonly comment: string;
  readonly requeue: boolean;
}

/** The arguments of squeue for {@link planLostFiles}. It must run with SLURM_TIME_FORMAT=%s. */
export function jobsOnNodeArguments(node: string): readonly string[] {
  const format = FIELDS.map((field) => `${field}:|`).join(",");
  return ["--all", "--array", "--noheader", "--states=all", `--nodelist=${node}`, `--Format=${format}`];
}

/**
 * A job that ran when the files failed may have lost output without an error. It is requeued, as after a node failure. A job that
 * cannot be requeued, such as a notebook, keeps running and only gets the comment. Undefined while a job is completing: its outcome
 * is not known yet.
 */
export function planLostFiles(
  node: string,
  { workedAt, failedAt }: StorageFilesLost,
  squeueOutput: string,
): readonly LostFilesAction[] | undefined {
  const jobs = squeueOutput
    .split("\n")
    .filter((line) => line !== "")
    .map(parseJob)
    .filter(({ startedAt }) => startedAt <= failedAt);
  if (jobs.some(({ state }) => state === "COMPLETING")) return undefined;
  return jobs
    .filter(
      ({ state, endedAt }) => UNFINISHED.includes(state) || (EXITED.includes(state) && endedAt >= workedAt),
    )
    .map(({ job, requeue }) => ({
      job,
      requeue,
      comment: `${node} lost its open files on shared storage; ${requeue ? "the job was requeued" : "output may be incomplete"}`,
    }));
}

interface Job {
  readonly job: string;
  readonly state: string;
  /** NaN if SLURM has no such time. */
  readonly startedAt: number;
  readonly endedAt: number;
  readonly requeue: boolean;
}

function parseJob(line: string): Job {
  const [, job, state, start, end, batch, requeue] = LINE.exec(line.trim()) ?? [];
  if (job === undefined || state === undefined)
    throw new SlurmOutputError(`cannot read this line of squeue: ${line.slice(0, 200)}`);
  return {
    job,
    state,
    startedAt: Number(start),
    endedAt: Number(end),
    requeue: batch !== "0" && requeue !== "0",
  };
}
