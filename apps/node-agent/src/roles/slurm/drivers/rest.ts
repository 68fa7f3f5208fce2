import { SLURM_REST_PORT } from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { SLURM_PATHS } from "./files.ts";

export const REST_UNIT = "cluster-os-slurmrestd.service";

const LISTEN = /^SLURMRESTD_LISTEN=(.+):[0-9]+$/m;

/** The address that slurmrestd is configured to listen on. */
export async function restAddress(): Promise<string | undefined> {
  const environment = (await readFileIfExists(SLURM_PATHS.restEnvironment))?.toString("utf8") ?? "";
  return LISTEN.exec(environment)?.[1];
}

/** Does not wait until slurmrestd listens, because node-agent does not use it. */
export async function startRest(address: string, signal: AbortSignal): Promise<void> {
  // slurmrestd(8) adds this to the addresses on its command line.
  const environment = `SLURMRESTD_LISTEN=${address}:${SLURM_REST_PORT}\n`;
  await writeFileIfChanged(SLURM_PATHS.restEnvironment, environment, { mode: 0o644 });
  await systemUnits.command("restart", REST_UNIT, { signal, wait: false });
}
