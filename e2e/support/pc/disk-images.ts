/** Raw disk images that a scenario prepares and reads while their PC is off. */
import { mkdir, open, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Site } from "@cluster-os/lab-pc";
import { execa } from "execa";

const MIB = 2 ** 20;
/** Where the installer puts the root file system. */
const ROOT_OFFSET = 514 * MIB;
const GRUB_ENVIRONMENT = "/boot/grub/grubenv";

export async function createBlankDisk(file: string, gib: number): Promise<void> {
  await writeFile(file, "");
  await truncate(file, gib * 1024 * MIB);
}

/** A disk of another Linux system that was not shut down cleanly. Even a read-only mount would write to it. */
export async function createDiskWithData(site: Site): Promise<string> {
  const disk = join(site.directory, "data.raw");
  const files = join(site.directory, "data");
  await mkdir(files, { recursive: true });
  await writeFile(join(files, "thesis.txt"), "The only copy.\n");
  await createBlankDisk(disk, 40);
  await site.tool(["sfdisk", "--no-reread", "--no-tell-kernel", disk], "label: gpt\nstart=1MiB, size=1GiB\n");
  await site.tool(["mkfs.ext4", "-F", "-L", "research", "-E", `offset=${2 ** 20}`, "-d", files, disk, "1G"]);
  await site.tool(["debugfs", "-w", "-R", "feature needs_recovery", `${disk}?offset=${2 ** 20}`]);
  return disk;
}

/** Gives a blank disk of 40 GiB the partitions and file systems that Windows 11 creates. */
export async function addWindowsLayout(site: Site, file: string): Promise<void> {
  const table = [
    "label: gpt",
    'start=1MiB, size=100MiB, type=C12A7328-F81F-11D2-BA4B-00A0C93EC93B, name="EFI system partition"',
    'start=101MiB, size=16MiB, type=E3C9E316-0B5C-4DB8-817D-F92DF00215AE, name="Microsoft reserved partition"',
    'start=117MiB, size=40000MiB, type=EBD0A0A2-B9E5-4433-87C0-68B6B72699C7, name="Basic data partition"',
    'start=40117MiB, size=800MiB, type=DE94BBA4-06D1-4D40-A16A-BFD50179D6AC, attrs="RequiredPartition GUID:63"',
  ];
  await site.tool(["sfdisk", "--no-reread", "--no-tell-kernel", file], `${table.join("\n")}\n`);
  await site.tool(["mkfs.vfat", "-F", "32", "-s", "2", "-n", "SYSTEM", "--offset", "2048", file, "102400"]);
  for (const [label, startMib, sizeMib] of [
    ["Windows", 117, 40_000],
    ["Recovery", 40_117, 800],
  ] as const) {
    const { stdout: loop } =
      await execa`losetup --find --show --offset ${startMib}MiB --sizelimit ${sizeMib}MiB ${file}`;
    try {
      await execa`mkntfs --quick --quiet --label ${label} --partition-start ${startMib * 2048} --heads 255 --sectors-per-track 63 ${loop}`;
    } finally {
      await execa`losetup --detach ${loop}`;
    }
  }
}

/** The status byte of the first MBR entry, which is 0x80 if it is active. */
export async function bootFlagOf(file: string): Promise<number> {
  await using disk = await open(file, "r");
  return (await disk.read(Buffer.alloc(1), 0, 1, 446)).buffer.readUInt8();
}

export function readGrubEnvironment(site: Site, file: string): Promise<string> {
  return site.tool(["debugfs", "-R", `cat ${GRUB_ENVIRONMENT}`, `${file}?offset=${ROOT_OFFSET}`]);
}

/** Stores what `grub-reboot ENTRY` would. The file system must have been unmounted. */
export async function setOneTimeEntry(site: Site, file: string, entry: string): Promise<void> {
  const block = `${file}.grubenv`;
  await writeFile(block, `# GRUB Environment Block\nnext_entry=${entry}\n`.padEnd(1024, "#"));
  const requests = `cd /boot/grub\nrm grubenv\nwrite ${block} grubenv\n`;
  await site.tool(["debugfs", "-w", "-f", "-", `${file}?offset=${ROOT_OFFSET}`], requests);
}
