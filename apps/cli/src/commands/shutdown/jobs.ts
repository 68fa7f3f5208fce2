import { describeError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import type { Host } from "../../cluster/hosts.ts";
import { jobQuery, renderWork, type Work } from "../drain/work.ts";

const SQUEUE_S = 10;
const NOT_INSTALLED = 127;

/** Says what a shutdown does to the running jobs. It never fails, because a shutdown must work without SLURM. */
export async function describeJobs(server: Host, { rng }: Context, isPlanned: boolean): Promise<string> {
  const { argv, parse } = jobQuery(rng);
  const { exitCode, stdout, stderr } = await server
    .capture(["timeout", String(SQUEUE_S), ...argv])
    .catch((error: unknown) => ({ exitCode: 1, stdout: "", stderr: describeError(error) }));
  if (exitCode === NOT_INSTALLED) return "";
  if (exitCode !== 0) return `Cannot list the jobs: ${stderr.trim() || "SLURM does not respond"}\n`;
  const jobs = parse(stdout).filter(({ isEnding }) => !isEnding);
  const section = (outcome: string, work: readonly Work[]): string =>
    work.length === 0
      ? ""
      : `${isPlanned ? "If they still run then, these" : "These"} jobs ${outcome}:\n${renderWork(work)}\n`;
  return (
    section(
      "will restart from the beginning, unless they read a checkpoint",
      jobs.filter(({ canRequeue }) => canRequeue),
    ) +
    section(
      "cannot be requeued, and will end",
      jobs.filter(({ canRequeue }) => !canRequeue),
    )
  );
}
