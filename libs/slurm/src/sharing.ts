import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";

/** slurm-operator fills in the mode before it renders a spec. */
export function isPooled({ sharing }: Pick<SlurmClusterSpec, "sharing">): boolean {
  return sharing === "Pool";
}

/** The sharing mode of a rendered configuration. */
export function sharingOf(files: SlurmConfig["files"]): NonNullable<SlurmClusterSpec["sharing"]> {
  return /^# Sharing: Pool$/m.test(files["slurm.conf"] ?? "") ? "Pool" : "Fixed";
}

/** The mode of storage's caches in a rendered configuration. */
export function storageCachesOf(files: SlurmConfig["files"]): NonNullable<SlurmClusterSpec["storageCaches"]> {
  return /^# Storage caches: Scaled$/m.test(files["slurm.conf"] ?? "") ? "Scaled" : "Minimal";
}
