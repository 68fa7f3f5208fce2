import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";

/** Returns the authentication scheme of a configuration. Defaults to munge, as SLURM does (slurm.conf(5)). */
export function signerOf(files: SlurmConfig["files"]): SlurmClusterSpec["auth"] {
  return /^AuthType=auth\/slurm$/m.test(files["slurm.conf"] ?? "") ? "slurm" : "munge";
}
