import { join } from "node:path";
import type { NodeCapabilities } from "@cluster-os/api";
import { listNames, readNumber, readText } from "./kernel-files.ts";

type Disk = NonNullable<NodeCapabilities["disks"]>[number];

/** The kernel reports sizes in sectors of this size, whatever the disk's real sector size. */
const SECTOR_BYTES = 512;

/**
 * RAM, loop, floppy, optical and network devices, and devices that are built on disks that are already
 * counted.
 */
const NOT_A_DISK = /^(loop|ram|zram|fd|sr|nbd|dm-|md)/;

/** Lists whole disks. An empty card reader has size 0 and is omitted. */
export async function readDisks(root: string): Promise<readonly Disk[]> {
  const directory = join(root, "sys/block");
  const names = (await listNames(directory)).filter((name) => !NOT_A_DISK.test(name));
  const disks = await Promise.all(names.map((name) => readDisk(directory, name)));
  return disks.filter(({ sizeBytes }) => sizeBytes > 0);
}

async function readDisk(directory: string, name: string): Promise<Disk> {
  const path = join(directory, name);
  const sectors = (await readNumber(join(path, "size"))) ?? 0;
  const model = await readText(join(path, "device/model"));
  const rotational = (await readNumber(join(path, "queue/rotational"))) === 1;
  return { name, sizeBytes: sectors * SECTOR_BYTES, rotational, ...(model && { model }) };
}
