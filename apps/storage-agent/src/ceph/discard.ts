/** Erases the data of earlier Ceph clusters that a merge or `cluster-os storage erase-old` has marked. */
import { readdir, rm, stat } from "node:fs/promises";
import { STORAGE_DISCARD_MARKER } from "@cluster-os/api";
import { pathExists } from "@cluster-os/std/drivers";
import { cephLayout, clustersDirectory } from "@cluster-os/storage";
import { diskLayout, eraseDiskOsd, listDiskUuids, readAddedDisk } from "./disk-store.ts";
import type { CephNode } from "./node.ts";
import { readOsdRecord } from "./osd-store.ts";
import { eraseOsdPartition } from "./partition.ts";

/** A file system that still works this long after a merge was adopted by the other cluster, and may get files. */
const ADOPTED_MS = 120_000;

/** `prepareNode` must have stopped the daemons of other clusters. */
export async function discardMarked(node: CephNode, isMounted: boolean): Promise<void> {
  const { roots, clock, timeouts } = node;
  for (const entry of await readdir(clustersDirectory(roots), { withFileTypes: true })) {
    const marker = `${cephLayout(roots, entry.name).cluster}/${STORAGE_DISCARD_MARKER}`;
    if (!entry.isDirectory() || !(await pathExists(marker))) continue;
    const ageMs = Math.abs(clock.wallTime() - (await stat(marker)).mtimeMs);
    if (entry.name !== node.desired().fsid) await eraseCluster(node, entry.name);
    else if (isMounted && ageMs > timeouts.ms(ADOPTED_MS)) await rm(marker);
  }
}

/** The devices go first, so that they are free when the node stops reporting the data. The marker goes last. */
async function eraseCluster({ host, roots, layout: current, logger }: CephNode, fsid: string): Promise<void> {
  const layout = cephLayout(roots, fsid);
  const record = await readOsdRecord(layout);
  if (record?.partition !== undefined && (await pathExists(record.partition))) {
    const isReused = (await readOsdRecord(current))?.partition === record.partition;
    if (!isReused) await eraseOsdPartition({ path: record.partition, bytes: record.bytes }, record.uuid);
  }
  for (const uuid of await listDiskUuids(roots)) {
    const disk = await readAddedDisk(roots, uuid);
    const isOld = await pathExists(diskLayout(layout, uuid).cluster);
    const isReused = await pathExists(diskLayout(current, uuid).cluster);
    if (disk && isOld && !isReused) await eraseDiskOsd(host, layout, disk);
  }
  for (const name of await readdir(layout.cluster))
    if (name !== STORAGE_DISCARD_MARKER) await rm(`${layout.cluster}/${name}`, { recursive: true });
  await rm(`${roots.state}/desired.json.${fsid}`, { force: true });
  await rm(layout.cluster, { recursive: true });
  logger.info("erased the data of an earlier Ceph cluster", { fsid });
}
