import { realpath, stat } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { describeDisk, listDisks } from "@cluster-os/disks";
import { pathExists, readTextIfExists } from "@cluster-os/std/drivers";

/** The directory in sysfs of the whole disk that holds a file or a partition. Undefined if it is absent, or there is none. */
export async function deviceOf(path: string): Promise<string | undefined> {
  try {
    const file = await stat(path);
    const number = file.isBlockDevice() ? file.rdev : file.dev;
    const [major, minor] = [(number >>> 8) & 0xfff, (number & 0xff) | ((number >>> 12) & 0xfff00)];
    const device = await realpath(`/sys/dev/block/${major}:${minor}`);
    // A partition also counts as busy while its requests wait for those of the others.
    return (await pathExists(`${device}/partition`)) ? dirname(device) : device;
  } catch {
    return undefined;
  }
}

export function readDeviceStat(device: string): Promise<string | undefined> {
  return readTextIfExists(`${device}/stat`).catch(() => undefined);
}

export async function describeDevice(device: string): Promise<string> {
  const path = `/dev/${basename(device)}`;
  const [disk] = await listDisks({ only: [path], idDirectory: "/dev/disk/by-id" }).catch(() => []);
  // The model and the serial number are whatever the disk's firmware says.
  return disk ? describeDisk(disk).replace(/\p{Cc}/gu, "?") : path;
}
