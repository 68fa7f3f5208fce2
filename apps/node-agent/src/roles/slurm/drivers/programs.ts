import { join } from "node:path";
import { FENCER_TIMEOUT_MS, FencerClient, type FencerStatus } from "@cluster-os/fencer";
import { systemUnits, tryProgram, type ProgramOptions } from "@cluster-os/host";
import { describeError, type Timeouts } from "@cluster-os/std";
import { SLURM_PATHS } from "./files.ts";

export const CONTROLLER_UNIT = "cluster-os-slurmctld.service";
const FENCER_SOCKET = "/run/cluster-os-slurmctld/fence.sock";

/** The timeout for a SLURM command, in milliseconds. */
export const TIMEOUT_MS = 5000;

/** How long to wait for a unit to start. */
export const UNIT_TIMEOUT_MS = 30_000;

/** Deadlines are absolute, so a late request or response cannot extend one. */
export function fencer(timeouts: Timeouts): FencerClient {
  return new FencerClient(FENCER_SOCKET, timeouts.ms(FENCER_TIMEOUT_MS));
}

/** slurmctld's status; undefined if its unit is down. Throws if the fencer does not respond, because slurmctld may then still run. */
export async function slurmctldStatus(
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<FencerStatus | undefined> {
  const unit = await systemUnits.state(CONTROLLER_UNIT, signal);
  return unit === "inactive" || unit === "failed" ? undefined : fencer(timeouts).status(signal);
}

export interface Attempt {
  readonly failed: boolean;
  readonly stderr: string;
}

/** Runs a SLURM command. A timeout counts as a failure of the command. */
export async function attempt(
  program: string,
  args: readonly string[],
  options: ProgramOptions,
): Promise<Attempt> {
  try {
    const { exitCode, stderr } = await tryProgram(program, args, options);
    const failed = exitCode !== 0;
    return { failed, stderr: stderr || (failed ? `${program} exited with code ${exitCode}` : "") };
  } catch (error) {
    options.signal?.throwIfAborted();
    return { failed: true, stderr: describeError(error) };
  }
}

/** `baseMs` is the timeout before scaling. */
export function scontrol(
  args: readonly string[],
  timeouts: Timeouts,
  signal: AbortSignal,
  baseMs = TIMEOUT_MS,
): Promise<Attempt> {
  return attempt("scontrol", args, { timeoutMs: timeouts.ms(baseMs), signal, env: CONTROLLER_ENVIRONMENT });
}

/** Selects the controller's configuration. slurmd's cached one may be older or missing. */
export const CONTROLLER_ENVIRONMENT: Readonly<Record<string, string>> = {
  SLURM_CONF: join(SLURM_PATHS.controller, "slurm.conf"),
};
