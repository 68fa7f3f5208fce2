import { readdir, readFile, realpath } from "node:fs/promises";
import { basename, join } from "node:path";
import { z } from "zod";
import type { Signature } from "../contents.ts";
import type { Disk } from "../disk.ts";
import type { Extent } from "../layout.ts";
import { failure, run, tryRun } from "./run.ts";

/** The block devices to list. */
export interface DeviceScope {
  /** Limits the list to these devices. Default: every disk of the host. */
  readonly only?: readonly [string, ...string[]];
  /** The directory with stable names of disks: /dev/disk/by-id. */
  readonly idDirectory: string;
}

const Text = z
  .string()
  .nullable()
  .transform((text) => text?.trim() ?? "");

const Listing = z.object({
  blockdevices: z.array(
    z.object({
      path: z.string(),
      type: Text,
      size: z.number().nullable(),
      "log-sec": z.number(),
      model: Text,
      serial: Text,
      tran: Text,
      subsystems: Text,
      rm: z.boolean(),
      ro: z.boolean(),
    }),
  ),
});

/** Memory, floppy drives, and the firmware areas of eMMC chips. lsblk lists them as disks. */
const NOT_A_DISK = /^\/dev\/(z?ram\d+|fd\d+|mmcblk\d+(boot\d+|rpmb))$/;

export async function listDisks({ only, idDirectory }: DeviceScope): Promise<Disk[]> {
  // Serial numbers and stable names come from udev. The timeout only bounds the wait for a device that hangs.
  if (only === undefined) await tryRun("udevadm", ["settle", "--timeout=180"]);
  const columns = "PATH,TYPE,SIZE,LOG-SEC,MODEL,SERIAL,TRAN,SUBSYSTEMS,RM,RO";
  const json = await run("lsblk", ["--json", "--bytes", "--nodeps", "--output", columns, ...(only ?? [])]);
  const ids = await stableNames(idDirectory);
  const disks: Disk[] = [];
  for (const disk of parseDisks(json, only === undefined ? "disk" : undefined)) {
    disks.push({
      ...disk,
      ids: ids.filter(({ device }) => device === disk.path).map(({ name }) => name),
      removable: disk.removable || (await isMemoryCard(disk.path)),
    });
  }
  return disks;
}

/** Reads lsblk's JSON output, keeping only devices of `type` if one is given. */
export function parseDisks(json: string, type: string | undefined): Omit<Disk, "ids">[] {
  return Listing.parse(JSON.parse(json))
    .blockdevices.filter((device) => type === undefined || device.type === type)
    .filter(({ path, size }) => (size ?? 0) > 0 && !NOT_A_DISK.test(path))
    .map((device) => ({
      path: device.path,
      bytes: device.size ?? 0,
      sectorBytes: device["log-sec"],
      model: device.model,
      serial: device.serial,
      nvme: device.path.startsWith("/dev/nvme"),
      removable: device.rm || /\b(usb|ieee1394|sbp|firewire)\b/.test(`${device.tran}:${device.subsystems}`),
      readOnly: device.ro,
    }));
}

/** The kernel reports neither SD cards nor built-in eMMC chips as removable. */
async function isMemoryCard(path: string): Promise<boolean> {
  const type = await readFile(`/sys/class/block/${basename(path)}/device/type`, "utf8").catch(() => "");
  return type.trim() === "SD";
}

async function stableNames(directory: string): Promise<{ name: string; device: string }[]> {
  const names = (await readdir(directory).catch(() => [])).sort();
  return Promise.all(
    names.map(async (name) => ({ name, device: await realpath(join(directory, name)).catch(() => "") })),
  );
}

/** A device and its partitions. */
export function withPartitions(device: string): Promise<string[]> {
  return paths([device]);
}

/** A device and every device that it is stored on. */
export function withParents(device: string): Promise<string[]> {
  return paths(["--inverse", device]);
}

async function paths(args: readonly string[]): Promise<string[]> {
  const output = await run("lsblk", ["--list", "--noheadings", "--output", "PATH", ...args]);
  return output.split("\n").map((line) => line.trim());
}

/** Reads the signature of a device, or of a part of it, from the device itself and not from udev's database. */
export async function probe(device: string, extent?: Extent): Promise<Signature | undefined> {
  const range = extent ? ["--offset", String(extent.start), "--size", String(extent.bytes)] : [];
  const result = await tryRun("blkid", ["--probe", "--output", "export", ...range, device]);
  if (result.exitCode === 2) return undefined;
  if (result.exitCode === 8) return { type: "several file systems", label: "" };
  if (result.exitCode !== 0) throw failure("blkid", result);
  const value = (key: string): string | undefined =>
    new RegExp(`^${key}=(.*)$`, "m").exec(result.stdout)?.[1]?.replace(/\\(.)/g, "$1");
  const type = value("TYPE") ?? value("PTTYPE");
  return type === undefined ? undefined : { type, label: value("LABEL") ?? "" };
}
