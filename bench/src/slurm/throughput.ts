import type { Machine } from "@cluster-os/lab";
import { waitFor } from "@cluster-os/std/drivers";
import { cancelAll } from "./submit.ts";

/** The number of concurrent commands. It exceeds the host's CPU count, to simulate many users. */
export const CONCURRENT_SUBMISSIONS = 8;
const FINISH_TIMEOUT_MS = 15 * 60_000;
/** MaxJobCount (slurm.conf(5)). Further submissions wait until SLURM purges finished jobs, after five minutes (MinJobAge). */
const MAX_JOB_COUNT = 10_000;

/** Measures submissions per second, with `concurrency` commands at a time. The jobs are held, and cancelled afterwards. */
export async function submissionsPerSecond(
  machine: Machine,
  jobs: number,
  concurrency: number,
): Promise<number> {
  const submit = ["sbatch", "--hold", "--quiet", "--chdir=/tmp", "--job-name={}", "--wrap=true"];
  const numbers = Array.from({ length: jobs }, (_, at) => `${at + 1}\n`).join("");
  const startedAt = performance.now();
  await machine.run(["xargs", `--max-procs=${concurrency}`, "-I{}", ...submit], {
    stdin: Buffer.from(numbers),
  });
  const seconds = (performance.now() - startedAt) / 1000;
  await cancelAll(machine);
  await waitUntilQueueEmpty(machine);
  return jobs / seconds;
}

/** Measures completed jobs per second, for an array of empty jobs. */
export async function jobsPerSecond(machine: Machine, jobs: number): Promise<number> {
  const startedAt = performance.now();
  await machine.run([
    "sbatch",
    "--quiet",
    "--chdir=/tmp",
    "--output=/dev/null",
    `--array=1-${jobs}`,
    "--wrap=true",
  ]);
  await waitUntilQueueEmpty(machine);
  return jobs / ((performance.now() - startedAt) / 1000);
}

/** Waits until SLURM has purged enough finished jobs to accept `jobs` more. */
export async function waitForJobCapacity(machine: Machine, jobs: number): Promise<void> {
  const hasRoom = async (): Promise<boolean> => {
    const known = await machine.run(["squeue", "--noheader", "--array", "--states=all", "--format=%i"]);
    return known.split("\n").length + jobs < MAX_JOB_COUNT;
  };
  await waitFor(hasRoom, { what: `room for ${jobs} jobs`, timeoutMs: FINISH_TIMEOUT_MS, everyMs: 5000 });
}

async function waitUntilQueueEmpty(machine: Machine): Promise<void> {
  const isEmpty = async (): Promise<boolean> => {
    const { exitCode, stdout } = await machine.exec(["squeue", "--noheader"]);
    return exitCode === 0 && stdout.trim() === "";
  };
  await waitFor(isEmpty, { what: "all jobs to finish", timeoutMs: FINISH_TIMEOUT_MS, everyMs: 250 });
}
