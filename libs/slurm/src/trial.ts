import type { SlurmConfig } from "@cluster-os/api";
import { withoutGpuAccounting } from "./gpu-accounting.ts";

const MAX_MESSAGE_LENGTH = 2048;

/**
 * Returns the files for a trial run of slurmctld without network access. The database connection is removed, because slurmctld
 * would wait for it forever. Other accounting parameters are still checked.
 */
export function trialFiles(files: SlurmConfig["files"]): SlurmConfig["files"] {
  const slurmConf = withoutGpuAccounting(files).replace(/^AccountingStorage(Type|Host)=.*\n/gm, "");
  return { ...files, "slurm.conf": slurmConf };
}

/** Extracts why slurmctld exited: the errors at the end of its log. Earlier errors are not fatal. */
export function rejectionReasonOf(log: string): string {
  const lines = log.trim().split("\n");
  const errors = lines.map((line) => /^slurmctld: ((?:error|fatal): .*)$/.exec(line)?.[1]);
  const message = errors.slice(errors.lastIndexOf(undefined) + 1).join("; ");
  return (message === "" ? `slurmctld exited: ${lines.at(-1) ?? ""}` : message).slice(-MAX_MESSAGE_LENGTH);
}
