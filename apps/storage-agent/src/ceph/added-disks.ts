import type { AddedDiskStatus } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { describeError } from "@cluster-os/std";
import { pathExists } from "@cluster-os/std/drivers";
import type { CephLayout, StorageRoots } from "@cluster-os/storage";
import { DiskOsd } from "./disk-osd.ts";
import { diskFile, diskLayout, listDiskUuids, readAddedDisk } from "./disk-store.ts";
import type { CephNode } from "./node.ts";
import { readOsdRecord } from "./osd-store.ts";

/** What each added disk's OSD is doing, by UUID. */
export type DiskStates = Readonly<Record<string, string>>;

/** Runs one OSD for each added disk. An error of one disk does not stop the others. */
export class AddedDisks {
  readonly #node: CephNode;
  #osds = new Map<string, DiskOsd>();

  constructor(node: CephNode) {
    this.#node = node;
  }

  states(): DiskStates {
    return Object.fromEntries([...this.#osds].map(([uuid, osd]) => [uuid, osd.state()]));
  }

  async stop(): Promise<void> {
    for (const osd of (await this.#list()).values()) await osd.stop();
  }

  async reconcile(): Promise<number> {
    let pauseMs: number = RESYNC_MS;
    const errors: string[] = [];
    for (const [uuid, osd] of await this.#list()) {
      try {
        const disk = await readAddedDisk(this.#node.roots, uuid);
        if (disk !== undefined) pauseMs = Math.min(pauseMs, await osd.reconcile(disk));
      } catch (error) {
        errors.push(describeError(error));
      }
    }
    if (errors.length > 0) throw new Error(errors.join("; "));
    return pauseMs;
  }

  async #list(): Promise<ReadonlyMap<string, DiskOsd>> {
    const uuids = await listDiskUuids(this.#node.roots);
    this.#osds = new Map(uuids.map((uuid) => [uuid, this.#osds.get(uuid) ?? new DiskOsd(this.#node, uuid)]));
    return this.#osds;
  }
}

/** Removing and Failed come from files, so that a restart of the agent does not call off the removal of an OSD. */
export async function reportDisks(
  roots: StorageRoots,
  layout: CephLayout | undefined,
  states: DiskStates,
): Promise<AddedDiskStatus[]> {
  const disks: AddedDiskStatus[] = [];
  for (const uuid of await listDiskUuids(roots)) {
    // The disks' own loop reports a damaged file.
    const {
      name = uuid,
      bytes = 0,
      remove,
    } = (await readAddedDisk(roots, uuid).catch(() => undefined)) ?? {};
    const record = layout && (await readOsdRecord(diskLayout(layout, uuid)).catch(() => undefined));
    const state = (await pathExists(diskFile(roots, uuid, "failed")))
      ? "Failed"
      : (states[uuid] ?? "Stopped");
    disks.push({ uuid, name, bytes, ...(record && { id: record.id }), state: remove ? "Removing" : state });
  }
  return disks;
}
