import { join } from "node:path";
import { execa } from "execa";
import { FencerClient, type FencerStatus } from "@cluster-os/fencer";
import { SLURM_PATHS } from "./files.ts";
import { unitStates } from "./units.ts";

export const CONTROLLER_UNIT = "cluster-os-slurmctld.service";
const FENCER_SOCKET = "/run/cluster-os-slurmctld/fence.sock";

/** How long a program of SLURM may take, in milliseconds. */
export const TIMEOUT_MS = 5000;

export const fencer = new FencerClient(FENCER_SOCKET);

/** How slurmctld stands; undefined where its unit is down. Throws where the fencer does not say: one that runs would keep what it has. */
export async function slurmctldStatus(signal: AbortSignal): Promise<FencerStatus | undefined> {
  const { [CONTROLLER_UNIT]: unit } = await unitStates([CONTROLLER_UNIT], signal);
  return unit === "inactive" || unit === "failed" ? undefined : fencer.status(signal);
}

export async function scontrol(
  args: readonly string[],
  signal: AbortSignal,
  timeout = TIMEOUT_MS,
): Promise<{ readonly failed: boolean; readonly stderr: string }> {
  const options = { reject: false, timeout, cancelSignal: signal, env: CONTROLLER_ENVIRONMENT } as const;
  const { failed, stderr, shortMessage } = await execa("scontrol", args, options);
  signal.throwIfAborted();
  return { failed, stderr: stderr || (failed ? (shortMessage ?? "scontrol failed") : "") };
}

/** The controller's own files: what slurmd keeps of them on this machine may be older, or not there yet. */
export const CONTROLLER_ENVIRONMENT: Readonly<Record<string, string>> = {
  SLURM_CONF: join(SLURM_PATHS.controller, "slurm.conf"),
};
