import { readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { runProgram } from "@cluster-os/host";
import type { Timeouts } from "@cluster-os/std";
import { readFileIfExists } from "@cluster-os/std/drivers";
import { COMPLETIONS, isPartOpen, planCompletions } from "../completions.ts";
import { SLURM_PATHS } from "./files.ts";
import { slurmctldStatus, TIMEOUT_MS } from "./programs.ts";

/** Rotates slurmctld's job completion log, and deletes its oldest parts. */
export async function rotateCompletions(timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  const directory = SLURM_PATHS.state;
  // The log does not exist if SLURM uses a database.
  const config = await readFileIfExists(join(SLURM_PATHS.controller, "slurm.conf"));
  if (!config?.includes(join(directory, COMPLETIONS))) return;
  const names = await readdir(directory);
  const { size } = await stat(join(directory, COMPLETIONS)).catch(() => ({ size: 0 }));
  const plan = planCompletions(names, size);
  if (!plan && !isPartOpen(names)) return;
  const pid = (await slurmctldStatus(timeouts, signal))?.pid ?? 0;
  if (pid === 0) return;
  if (plan) await rename(join(directory, COMPLETIONS), join(directory, plan.rotateTo));
  // SIGUSR2 makes slurmctld reopen its logs; until then it writes to the rotated part. Only its own user may signal it.
  const asSlurm = ["--reuid=slurm", "--regid=slurm", "--clear-groups"];
  await runProgram("setpriv", [...asSlurm, "sh", "-c", 'kill -USR2 "$1"', "sh", String(pid)], {
    signal,
    timeoutMs: timeouts.ms(TIMEOUT_MS),
  });
  for (const name of plan?.remove ?? []) await rm(join(directory, name), { force: true });
}
