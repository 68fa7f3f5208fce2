import { readlink, rm, symlink } from "node:fs/promises";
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
  // SLURM's plugin flush.so opens the same file for each step.
  const link = `${roots.run}/open-file`;
  if ((await readlink(link).catch(() => undefined)) !== file) {
    await rm(link, { force: true });
    await symlink(file, link);
    clearWriteError(node, mountPoint);
  }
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
  clearWriteError(node, mountPoint);
  return IDLE_MS;
}

/** Until one syncfs has reported a write error, Linux also reports it to later descriptors, which would fail a job that lost nothing. */
function clearWriteError({ host }: CephNode, mountPoint: string): void {
  // It is expected to fail, and a stall must not delay the watch.
  host.run("sync", ["--file-system", mountPoint]).catch(() => {});
}
