/** Erases, partitions and formats a disk. After each write, the disk is recognizable as an unfinished installation. */
import { randomBytes, randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { mkdir, open, writeFile, type FileHandle } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import {
  CLAIM,
  edgesOf,
  ESP_LABEL,
  INSTALLING_FILE,
  PARTITION_EDGE_BYTES,
  partitionPath,
  partitionsOf,
  ROOT_LABEL,
  run,
  sfdiskScript,
  SKIP_DISK_BOOT_CODE,
  tryRun,
  type Disk,
  type Layout,
} from "@cluster-os/disks";
import { InstallError } from "../error.ts";

/**
 * Runs a program while holding the disk's lock. After a write to a disk, udev rereads its partition table, which removes
 * the partitions' device files for a moment. It does not do so while the disk is locked.
 */
export function runLocked(disk: Disk, command: readonly string[], input = ""): Promise<string> {
  return run("flock", [disk.path, ...command], input);
}

/** Replaces the start of the disk with the claim. */
export async function claimDisk(disk: Disk): Promise<void> {
  await using file = await openUnused(disk);
  const start = Buffer.alloc(PARTITION_EDGE_BYTES);
  CLAIM.copy(start);
  // One sector is written completely or not at all.
  await writeAt(file, start.subarray(0, disk.sectorBytes), 0);
  await file.sync();
  await writeAt(file, start, 0);
  await file.sync();
}

/** Removes old signatures from the disk and from the places where the new partitions will be. */
export async function wipeDisk(disk: Disk, layout: Layout): Promise<void> {
  const end = { start: disk.bytes - PARTITION_EDGE_BYTES, bytes: PARTITION_EDGE_BYTES };
  const edges = partitionsOf(layout).flatMap((partition) => edgesOf(partition, PARTITION_EDGE_BYTES));
  {
    await using file = await openUnused(disk);
    for (const { start, bytes } of [end, ...edges]) await writeAt(file, Buffer.alloc(bytes), start);
    await file.sync();
  }
  // A few formats keep a signature further from the ends.
  await runLocked(disk, ["wipefs", "--all", "--force", "--quiet", disk.path]);
}

export async function partitionDisk(disk: Disk, layout: Layout): Promise<void> {
  const options = ["--quiet", "--no-reread", "--no-tell-kernel", "--wipe=never", "--wipe-partitions=never"];
  await runLocked(disk, ["sfdisk", ...options, disk.path], sfdiskScript(layout, disk.sectorBytes));
  // partx also works on kernels that cannot read partition tables themselves. udev may have done a part of its work
  // already, so the result is checked instead of its exit code. The lock keeps udev out until the check is done.
  const script = 'partx --delete "$1"; partx --add "$1"; shift; cat "$@"';
  const files = partitionsOf(layout).flatMap((partition) => {
    const directory = `/sys/class/block/${basename(partitionPath(disk.path, partition))}`;
    return [`${directory}/start`, `${directory}/size`];
  });
  const { stdout } = await tryRun("flock", [disk.path, "sh", "-c", script, "sh", disk.path, ...files]);
  // sysfs counts in units of 512 bytes on every disk.
  const expected = partitionsOf(layout).flatMap(({ start, bytes }) => [start / 512, bytes / 512]);
  if (stdout !== expected.join("\n")) {
    throw new InstallError(
      `the kernel did not accept the new partitions of ${disk.path}.`,
      "Restart and try again.",
    );
  }
}

/** Returns the UUID of the new file system. */
export async function formatEsp(disk: Disk, layout: Layout): Promise<string> {
  const id = randomBytes(4).toString("hex").toUpperCase();
  // Clusters of 4 KiB give FAT32 its minimum number of clusters with any sector size.
  const options = ["-F", "32", "-s", String(Math.ceil(4096 / disk.sectorBytes)), "-n", ESP_LABEL, "-i", id];
  await runLocked(disk, ["mkfs.vfat", ...options, partitionPath(disk.path, layout.esp)]);
  return `${id.slice(0, 4)}-${id.slice(4)}`;
}

/** Creates the root file system with {@link INSTALLING_FILE} in it, and returns its UUID. */
export async function formatRoot(disk: Disk, layout: Layout, workDirectory: string): Promise<string> {
  const skeleton = join(workDirectory, "skeleton");
  await mkdir(dirname(join(skeleton, INSTALLING_FILE)), { recursive: true, mode: 0o755 });
  await writeFile(
    join(skeleton, INSTALLING_FILE),
    "The Cluster-OS installer does not overwrite a finished system.\n",
  );
  const uuid = randomUUID();
  // For etcd and Ceph's monitor, when users have filled the rest: 5%, and at most 2 GiB.
  const reserve = Math.min(5, (100 * 2 ** 31) / layout.root.bytes).toFixed(3);
  const options = ["-q", "-F", "-m", reserve, "-L", ROOT_LABEL, "-U", uuid, "-d", skeleton];
  await runLocked(disk, ["mkfs.ext4", ...options, partitionPath(disk.path, layout.root)]);
  return uuid;
}

/** From here on, only the files on the root file system show whether the installation is finished. */
export async function removeClaim(disk: Disk): Promise<void> {
  await using file = await open(disk.path, "r+");
  const code = Buffer.alloc(CLAIM.length);
  SKIP_DISK_BOOT_CODE.copy(code);
  await writeAt(file, code, 0);
  await file.sync();
}

/** Marks the GPT's protective MBR entry as active. Some BIOSes boot no disk without that, and some UEFIs none with it. */
export async function markActive(disk: Disk): Promise<void> {
  await using file = await open(disk.path, "r+");
  await writeAt(file, Buffer.from([0x80]), 446);
  await file.sync();
}

/** O_EXCL fails if the disk or one of its partitions is mounted or part of an active array or volume. */
async function openUnused(disk: Disk): Promise<FileHandle> {
  try {
    return await open(disk.path, constants.O_RDWR | constants.O_EXCL);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
    throw new InstallError(`${disk.path} is in use.`, "Restart the installer and try again.");
  }
}

async function writeAt(file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  const { bytesWritten } = await file.write(bytes, 0, bytes.length, position);
  if (bytesWritten < bytes.length)
    throw new Error(`write error at byte ${position + bytesWritten} of the disk`);
}
