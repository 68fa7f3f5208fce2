import { mkdir, mkdtemp, readFile, rename } from "node:fs/promises";
import { basename, join } from "node:path";
import { ignoreMissing, writeFileAtomic } from "@cluster-os/std/drivers";
import type { Settings } from "../settings.ts";

type ClusterPaths = Pick<
  Settings,
  | "archiveDirectory"
  | "protocolStatePath"
  | "clusterConfigurationPath"
  | "snapshotsDirectory"
  | "replicasDirectory"
>;

/**
 * Archives this node's data after a cluster merge, so that the next cluster starts clean. The protocol state, which is needed to
 * decrypt the snapshots, is copied instead of moved, because it is cleared last. Safe to interrupt and repeat.
 */
export async function archiveCluster(paths: ClusterPaths, clusterId: string): Promise<string> {
  await mkdir(paths.archiveDirectory, { recursive: true, mode: 0o700 });
  // A new directory each time, so that files moved by an earlier attempt do not conflict.
  const directory = await mkdtemp(join(paths.archiveDirectory, `cluster-${clusterId}-`));
  const state = await readFile(paths.protocolStatePath);
  await writeFileAtomic(join(directory, basename(paths.protocolStatePath)), state, { mode: 0o600 });
  for (const path of [paths.clusterConfigurationPath, paths.snapshotsDirectory, paths.replicasDirectory])
    await rename(path, join(directory, basename(path))).catch(ignoreMissing);
  return directory;
}
