import { copyFile, mkdir, mkdtemp, rename } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Settings } from "../settings.ts";

type Places = Pick<
  Settings,
  "setAsideFolder" | "protocolStatePath" | "clusterConfigurationPath" | "snapshotsFolder" | "replicasFolder"
>;

/**
 * Moves what this machine kept for a cluster that is no more where nothing reads it: the next cluster has a history of its own. The
 * protocol's state, by which snapshots open, is copied: it is forgotten last of all. May be cut off and repeated at any point.
 */
export async function setClusterAside(places: Places, clusterId: string): Promise<string> {
  await mkdir(places.setAsideFolder, { recursive: true, mode: 0o700 });
  // A new one each time: what a try before moved is never in the way.
  const folder = await mkdtemp(join(places.setAsideFolder, `cluster-${clusterId}-`));
  await copyFile(places.protocolStatePath, join(folder, basename(places.protocolStatePath)));
  for (const path of [places.clusterConfigurationPath, places.snapshotsFolder, places.replicasFolder])
    await rename(path, join(folder, basename(path))).catch(unlessMissing);
  return folder;
}

function unlessMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
}
