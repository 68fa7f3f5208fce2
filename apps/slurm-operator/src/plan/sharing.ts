import type { SlurmClusterSpec, SlurmClusterStatus, SlurmConfig } from "@cluster-os/api";
import { sharingOf, storageCachesOf } from "@cluster-os/slurm";

type Mode = NonNullable<SlurmClusterSpec["sharing"]>;

/**
 * Returns the sharing mode to render. Without a desired mode, the published one stays, and the status stands in for a deleted
 * ConfigMap. Only a cluster that never had a configuration is new.
 */
export function planSharing(
  desired: Mode | undefined,
  published: Pick<SlurmConfig, "files"> | undefined,
  status: SlurmClusterStatus | undefined,
): Mode {
  if (desired !== undefined) return desired;
  if (published) return sharingOf(published.files);
  return status?.sharing ?? (status?.config ? "Fixed" : "Pool");
}

/** Like {@link planSharing}. In an upgraded cluster, a larger reserve would drain nodes and strand jobs that need all their memory. */
export function planStorageCaches(
  desired: SlurmClusterSpec["storageCaches"],
  published: SlurmConfig | undefined,
  status: SlurmClusterStatus | undefined,
): NonNullable<SlurmClusterSpec["storageCaches"]> {
  const current = published ? storageCachesOf(published.files) : status?.storageCaches;
  return desired ?? current ?? (status?.config ? "Minimal" : "Scaled");
}
