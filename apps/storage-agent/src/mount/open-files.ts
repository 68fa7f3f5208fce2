import { STORAGE_FILES_LOST_NAME, type StorageFilesLost } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { IDLE_MS, type CephNode } from "../ceph/node.ts";

/**
 * Records when the files that are open on this node stop working. The mount itself does not show that: after an eviction, the client
 * reconnects, and only its open files and unflushed writes are gone. A pass lasts as long as one open file works.
 */
export async function watchOpenFiles(node: CephNode, mountPoint: string): Promise<number> {
  const { host, roots, clock, logger } = node;
  const file = `${mountPoint}/system/open-${node.desired().node.name}`;
  const workedAt = await host.probe.holdOpen(file).catch((error: unknown) => {
    // The leader has yet to create the directory, or the file system is full.
    logger.debug("cannot open a file to watch for evictions", { error: describeError(error) });
    return undefined;
  });
  if (workedAt === undefined) return IDLE_MS;
  const lost: StorageFilesLost = { workedAt, failedAt: Math.floor(clock.wallTime() / 1000) };
  logger.warn(
    "open files on shared storage have failed: Ceph evicted this node, or its mount was replaced",
    lost,
  );
  await writeFileAtomic(`${roots.run}/${STORAGE_FILES_LOST_NAME}`, JSON.stringify(lost), { mode: 0o644 });
  return IDLE_MS;
}
