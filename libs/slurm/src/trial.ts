import type { SlurmConfig } from "@cluster-os/api";

const LONGEST = 2048;

/**
 * The files with which a slurmctld is tried that reaches no other machine: it would wait for its database for ever. What else of a database is in
 * a configuration is read all the same.
 */
export function trialFiles(files: SlurmConfig["files"]): SlurmConfig["files"] {
  const slurmConf = (files["slurm.conf"] ?? "").replace(/^AccountingStorage(Type|Host)=.*\n/gm, "");
  return { ...files, "slurm.conf": slurmConf };
}

/** Why slurmctld ended, out of what it said: the errors at its end. Those before are of what it can do without. */
export function refusalOf(log: string): string {
  const lines = log.trim().split("\n");
  const errors = lines.map((line) => /^slurmctld: ((?:error|fatal): .*)$/.exec(line)?.[1]);
  const words = errors.slice(errors.lastIndexOf(undefined) + 1).join("; ");
  return (words === "" ? `slurmctld exited: ${lines.at(-1) ?? ""}` : words).slice(-LONGEST);
}
