import { readlink, rm, symlink } from "node:fs/promises";
import type { AddedDisk } from "@cluster-os/api";
import { isClaimedDisk, resetDisk } from "@cluster-os/disks";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { pathExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { isPurged, OsdStatus, type CephLayout, type OsdRecord } from "@cluster-os/storage";
import { makeDirectory } from "../drivers/files.ts";
import { Daemon } from "./daemon.ts";
import { diskFile, diskLayout, diskUnit, eraseDiskOsd, findDisk } from "./disk-store.ts";
import { healthyPauseMs, IDLE_MS, type CephNode } from "./node.ts";
import { createOsd, readOsdRecord, writeOsdRecord } from "./osd-store.ts";
import { readOsdMap } from "./osd.ts";

/** An OSD that stays down for this long, although the monitors respond, has failed. Its replicas are then rebuilt. */
const FAILED_MS = 600_000;

/** The storage daemon of one added disk. */
export class DiskOsd {
  readonly #node: CephNode;
  readonly #layout: CephLayout;
  readonly #daemon: Daemon;
  readonly #failedMarker: string;
  #state = "Starting";
  #downSince: number | undefined;

  constructor(node: CephNode, uuid: string) {
    this.#node = node;
    this.#layout = diskLayout(node.layout, uuid);
    this.#daemon = new Daemon(node, "osd", diskUnit(uuid));
    this.#failedMarker = diskFile(node.roots, uuid, "failed");
  }

  /** New, Starting, Up, Down, Missing or Stopped. */
  state(): string {
    return this.#state;
  }

  async stop(): Promise<void> {
    await this.#daemon.stop();
    this.#state = "Stopped";
    this.#downSince = undefined;
  }

  async reconcile(disk: AddedDisk): Promise<number> {
    const record = await readOsdRecord(this.#layout);
    if (record?.phase === "Ready") return this.#run(disk, record);
    if (record !== undefined) {
      await this.stop();
      await eraseDiskOsd(this.#node.host, this.#node.layout, disk).catch((error: unknown) => {
        // A disk that takes no more writes must still be removable.
        if (!disk.remove) throw error;
      });
    }
    if (disk.remove) return this.#release(disk);
    return (await pathExists(this.#failedMarker)) ? RESYNC_MS : this.#create(disk);
  }

  async #create(disk: AddedDisk): Promise<number> {
    const { uuid, bytes } = disk;
    // The leader purges every OSD with this UUID, so the disk needs a new one.
    if (this.#node.desired().takeover?.lostOsds.includes(uuid)) {
      this.#state = "Stopped";
      throw new Error(
        `a recovery gave up the added disk (${disk.name}). To use it, run \`cluster-os storage remove-disk ${uuid}\` and add it again`,
      );
    }
    const device = await findDisk(this.#node.host, disk);
    if (device !== undefined && !(await isClaimedDisk(device))) {
      this.#state = "Stopped";
      throw new Error(
        `${device} holds earlier Ceph data. To erase it, run \`cluster-os storage remove-disk ${uuid}\` and add it again`,
      );
    }
    this.#state = device === undefined ? "Missing" : "New";
    const { osd } = this.#node.desired();
    if (device === undefined || osd === undefined) return RESYNC_MS;
    const map = await readOsdMap(this.#node);
    const entry = map?.osds.find((candidate) => candidate.uuid === uuid);
    if (map === undefined || entry === undefined) return IDLE_MS;
    // An empty OSD under the same ID would claim to have data that it does not have.
    if (entry.up_from > 0) return this.#fail();
    // The query can take long enough for another disk to get the name.
    if ((await findDisk(this.#node.host, disk)) !== device) return 0;
    const { fsid, created, epoch } = map;
    const plan = { uuid, id: entry.osd, partition: device, bytes, map: { fsid, created, epoch } };
    this.#state = "Starting";
    await makeDirectory(this.#layout.cluster, 0o711);
    await createOsd({ ...this.#node, layout: this.#layout }, plan, osd.key);
    this.#node.logger.info("created the OSD of an added disk", { id: entry.osd, device });
    return 0;
  }

  async #run(disk: AddedDisk, record: OsdRecord): Promise<number> {
    const { host, clock, timeouts, logger } = this.#node;
    const response = await host.queryDaemon(this.#layout.socket("osd"), "status", timeouts.ms(5_000));
    if (OsdStatus.safeParse(response).data?.state === "active") {
      if (this.#state !== "Up") await rm(this.#failedMarker, { force: true });
      this.#state = "Up";
      this.#downSince = undefined;
      return healthyPauseMs(this.#node);
    }
    await this.#start(disk, record);
    const map = await readOsdMap(this.#node);
    if (map !== undefined && isPurged(record, map)) {
      await writeOsdRecord(this.#layout, { ...record, phase: "Purged" });
      logger.info("Ceph has purged the OSD of an added disk", { id: record.id });
      return 0;
    }
    this.#downSince = map === undefined ? undefined : (this.#downSince ?? clock.now());
    const downMs = clock.now() - (this.#downSince ?? clock.now());
    return downMs >= timeouts.ms(FAILED_MS) ? this.#fail() : IDLE_MS;
  }

  /** Starts the daemon on the disk's current device. Without one, it must not keep opening the old name. */
  async #start(disk: AddedDisk, { id }: OsdRecord): Promise<void> {
    const { host, roots } = this.#node;
    if (this.#state !== "Starting" && this.#state !== "Missing") this.#state = "Down";
    const device = await findDisk(host, disk);
    const directory = this.#layout.data("osd");
    const link = `${directory}/block`;
    if (device === undefined) this.#state = "Missing";
    else if (this.#state === "Missing") this.#state = "Starting";
    if ((await readlink(link).catch(() => undefined)) !== device) {
      await this.#daemon.stop();
      await rm(link, { force: true });
      if (device !== undefined) await symlink(device, link);
    }
    if (device === undefined) return;
    const environment = `OSD_ID=${id}\nOSD_DATA=${directory}\n`;
    await writeFileIfChanged(diskFile(roots, disk.uuid, "env"), environment, { mode: 0o644 });
    await this.#daemon.start();
  }

  async #fail(): Promise<number> {
    await writeFileIfChanged(this.#failedMarker, "", { mode: 0o644 });
    return RESYNC_MS;
  }

  /** Forgets the disk once Ceph has, and clears its label unless it holds data of another cluster. */
  async #release(disk: AddedDisk): Promise<number> {
    const { host, roots, logger } = this.#node;
    const map = await readOsdMap(this.#node);
    if (map === undefined || map.osds.some(({ uuid }) => uuid === disk.uuid)) return IDLE_MS;
    const device = await findDisk(host, disk);
    if (device !== undefined && (await isClaimedDisk(device)))
      await resetDisk(device, disk.bytes).catch(() => logger.warn("cannot clear a disk's label", { device }));
    await rm(this.#layout.cluster, { recursive: true, force: true });
    for (const kind of ["env", "failed", "json"] as const)
      await rm(diskFile(roots, disk.uuid, kind), { force: true });
    logger.info("removed an added disk", { name: disk.name });
    return 0;
  }
}
