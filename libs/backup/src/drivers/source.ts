/** The files that a backup reads. */
import { readFile } from "node:fs/promises";
import { STORAGE_DESIRED_PATH, STORAGE_MOUNT_POINT, StorageNodeSpec } from "@cluster-os/api";
import { BACKUP_LAYOUT } from "./repository.ts";
import { takeBackupSnapshot, type BackupSnapshot } from "./snapshot.ts";

export const LIBEXEC = "/usr/lib/cluster-os/libexec";
const PRIVATE_MOUNT = `${LIBEXEC}/storage-private-mount`;

export interface Source extends Omit<BackupSnapshot, "directory"> {
  readonly fsid: string;
  /** Runs a command that sees the files at their path in a backup. restic recognizes unchanged files only under the same path. */
  readonly wrapper: readonly string[];
  /** ceph-fuse renumbers a snapshot's inodes. */
  readonly hasStableInodes: boolean;
  /** Finds the end of a part. */
  readonly cutProgram: string;
  /** In files. Tests lower it. */
  readonly smallestPart?: number;
}

/** Uses the same kind of client as the node's own mount, because that one is known to work. */
export async function openSource(unfinished: string | undefined): Promise<Source> {
  const { fsid } = StorageNodeSpec.parse(JSON.parse(await readFile(STORAGE_DESIRED_PATH, "utf8")));
  const isKernel = (await readFile("/proc/self/mounts", "utf8")).includes(` ${STORAGE_MOUNT_POINT} ceph `);
  const snapshot = await takeBackupSnapshot(undefined, unfinished);
  const mount = [PRIVATE_MOUNT, isKernel ? "kernel" : "fuse", snapshot.directory, BACKUP_LAYOUT.files];
  return {
    ...snapshot,
    fsid,
    wrapper: ["unshare", "--mount", "--propagation=slave", ...mount],
    hasStableInodes: isKernel,
    cutProgram: `${LIBEXEC}/storage-backup-part`,
  };
}
