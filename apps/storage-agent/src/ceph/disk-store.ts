/** The files and devices of added disks. A disk is found by its label, because device names change. */
import { readdir, rm } from "node:fs/promises";
import { ADDED_DISKS_DIRECTORY, AddedDisk } from "@cluster-os/api";
import { resetDisk, storageDiskUuid } from "@cluster-os/disks";
import { pathExists } from "@cluster-os/std/drivers";
import type { CephLayout, StorageRoots } from "@cluster-os/storage";
import { readJson } from "../drivers/files.ts";
import type { Host } from "../host.ts";

export function disksDirectory(roots: StorageRoots): string {
  return `${roots.state}/${ADDED_DISKS_DIRECTORY}`;
}

/** The CLI writes `json`. `env` is for the OSD's unit, and `failed` marks a disk that is not used again. */
export function diskFile(roots: StorageRoots, uuid: string, kind: "json" | "env" | "failed"): string {
  return `${disksDirectory(roots)}/${uuid}.${kind}`;
}

export function diskUnit(uuid: string): string {
  return `cluster-os-ceph-osd@${uuid}.service`;
}

/** The layout in which the OSD is that of an added disk. */
export function diskLayout(layout: CephLayout, uuid: string): CephLayout {
  const cluster = `${layout.cluster}/disk-${uuid}`;
  return { ...layout, cluster, data: () => `${cluster}/osd`, socket: () => `${layout.sockets}/${uuid}.asok` };
}

export async function listDiskUuids(roots: StorageRoots): Promise<string[]> {
  const names = (await pathExists(disksDirectory(roots))) ? await readdir(disksDirectory(roots)) : [];
  return names.flatMap((name) => /^([0-9a-f-]{36})\.json$/.exec(name)?.[1] ?? []).sort();
}

export function readAddedDisk(roots: StorageRoots, uuid: string): Promise<AddedDisk | undefined> {
  return readJson(diskFile(roots, uuid, "json"), AddedDisk);
}

/** Returns the disk's device, or undefined if it is absent or unreadable. Only devices of its size are read. */
export async function findDisk(host: Host, { uuid, bytes }: AddedDisk): Promise<string | undefined> {
  const found: string[] = [];
  for (const line of (await host.readProc("partitions")).split("\n")) {
    const [, , kibibytes, name = ""] = line.trim().split(/\s+/);
    if (Number(kibibytes) !== Math.floor(bytes / 1024)) continue;
    const path = `/dev/${name}`;
    if ((await storageDiskUuid(path).catch(() => undefined)) === uuid) found.push(path);
  }
  if (found.length > 1) throw new Error(`${found.join(" and ")} have the same label; disconnect the copy`);
  return found[0];
}

/** Erases the disk's OSD in the cluster of `layout`. The disk stays claimed. */
export async function eraseDiskOsd(host: Host, layout: CephLayout, disk: AddedDisk): Promise<void> {
  const device = await findDisk(host, disk);
  if (device !== undefined) await resetDisk(device, disk.bytes, disk.uuid);
  await rm(diskLayout(layout, disk.uuid).cluster, { recursive: true, force: true });
}
