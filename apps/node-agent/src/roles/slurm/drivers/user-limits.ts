import { tryProgram } from "@cluster-os/host";
import { JOB_OWNERS_ARGUMENTS, limitedUsers, recountArguments } from "@cluster-os/slurm";
import type { Timeouts } from "@cluster-os/std";
import type { ConfigFiles } from "../configuration.ts";
import { CONTROLLER_ENVIRONMENT, scontrol } from "./programs.ts";

/** The queue can have thousands of jobs. */
const RECOUNT_MS = 15_000;

/** Applies the users' limits in the loaded files to jobs that were submitted before. */
export async function recountJobs(
  files: ConfigFiles["files"],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  const users = limitedUsers(files);
  if (users.size === 0) return;
  const options = { timeoutMs: timeouts.ms(RECOUNT_MS), signal, env: CONTROLLER_ENVIRONMENT };
  const { exitCode, stdout, stderr } = await tryProgram("squeue", JOB_OWNERS_ARGUMENTS, options);
  if (exitCode !== 0) throw new Error(`cannot list the jobs to apply spec.userLimits, will retry: ${stderr}`);
  const update = recountArguments(users, stdout);
  // scontrol fails for recurring jobs and those that have just ended, but still updates the others.
  if (update) await scontrol(update, timeouts, signal, RECOUNT_MS);
}
