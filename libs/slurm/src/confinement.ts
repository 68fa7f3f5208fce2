import { SLURM_REASON_OWNER, type SlurmClusterSpec, type SlurmConfig } from "@cluster-os/api";

/** The drain reason of all nodes while job confinement is being enabled or disabled. */
export const CONFINEMENT_DRAIN = `${SLURM_REASON_OWNER} job confinement changes once no job runs`;

/** slurm-operator fills in the mode before it renders a spec. */
export function isConfined({ jobConfinement }: Pick<SlurmClusterSpec, "jobConfinement">): boolean {
  return jobConfinement === "Enabled";
}

/** Whether a rendered configuration confines each job. */
export function confinesJobs(files: SlurmConfig["files"]): boolean {
  return /^ConstrainCores=yes$/m.test(files["cgroup.conf"] ?? "");
}
