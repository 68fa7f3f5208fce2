import { realpath, stat } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { BACKUP_DISK_LABEL } from "@cluster-os/api";
import {
  describeDisk,
  examine,
  listDisks,
  readDisk,
  resetDisk,
  run,
  storageDiskUuid,
  tryRun,
  type Disk,
} from "@cluster-os/disks";
import { CommandError } from "@cluster-os/std";

const LIST = { hint: "lsblk, as root on the node that has the disk" };

/** Makes a disk of this node a backup disk, unless it is one. Returns whether it was formatted. */
export async function formatDisk(
  word: string,
  confirm: (question: string) => Promise<boolean>,
): Promise<boolean> {
  const disk = await findDisk(word);
  const { signatures, partitions } = await readDisk(disk);
  if (
    [...signatures, ...partitions.map(({ signature }) => signature)].some(
      (one) => one?.label === BACKUP_DISK_LABEL,
    )
  )
    return false;
  const found = await examine(disk, []);
  if (found.kind === "added" || (await storageDiskUuid(disk.path)) !== undefined)
    throw new CommandError(`cannot use ${word}: it belongs to shared storage`, LIST);
  if (found.kind === "unusable") throw new CommandError(`cannot use ${word}: it ${found.text}`, LIST);
  if (found.kind === "data") {
    const what = `${describeDisk(disk)} ${found.text}`;
    if (!(await confirm(`${what}.\nErase it? This cannot be undone.`)))
      throw new CommandError(`nothing was erased: ${what}`, {
        hint: "if you do not need the data, add --yes",
      });
    if (!isDeepStrictEqual([await findDisk(word), await examine(disk, [])], [disk, found]))
      throw new CommandError(`nothing was erased: ${word} has changed since the question`, LIST);
  }
  await resetDisk(disk.path, disk.bytes);
  await run("wipefs", ["--all", "--force", "--quiet", disk.path]);
  // It fails if the kernel knows no partitions of the disk.
  await tryRun("partx", ["--delete", disk.path]);
  await run("mkfs.ext4", ["-q", "-F", "-m", "0", "-i", "262144", "-L", BACKUP_DISK_LABEL, disk.path]);
  return true;
}

async function findDisk(word: string): Promise<Disk> {
  const path = await realpath(word).catch(() => undefined);
  const isDevice = path !== undefined && (await stat(path)).isBlockDevice();
  const [disk] = isDevice ? await listDisks({ idDirectory: "/dev/disk/by-id", only: [path] }) : [];
  if (!disk) throw new CommandError(`"${word}" is not a disk of this node`, LIST);
  return disk;
}
