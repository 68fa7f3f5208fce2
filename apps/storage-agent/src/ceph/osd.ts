import { storageSizeText, type StorageNodeSpec } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { pathExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { isPurged, MIN_OSD_BYTES, OsdDump, OsdStatus, type OsdRecord } from "@cluster-os/storage";
import { CephConnectError } from "../host.ts";
import { readLostOsd } from "../takeover/follow.ts";
import { Daemon } from "./daemon.ts";
import { BUSY_MS, clientLogin, healthyPauseMs, withCeph, type CephNode } from "./node.ts";
import { createOsd, eraseOsd, findOsdSpace, readOsdRecord, writeOsdRecord } from "./osd-store.ts";
import { listDataPartitions } from "./partition.ts";
import { query } from "./queries.ts";

/** How often an OSD that is not up checks whether it has been purged. */
const PURGE_CHECK_MS = 15_000;

/** This node's storage daemon. */
export class Osd {
  readonly #node: CephNode;
  readonly #limitBytes: number | undefined;
  readonly #daemon: Daemon;
  #state = "Starting";
  #nextPurgeCheck: number | undefined;

  constructor(node: CephNode, limitBytes: number | undefined) {
    this.#node = node;
    this.#limitBytes = limitBytes;
    this.#daemon = new Daemon(node, "osd");
  }

  /** Starting, Up, Down or Stopped. */
  state(): string {
    return this.#state;
  }

  async stop(): Promise<void> {
    await this.#daemon.stop();
    this.#state = "Stopped";
    this.#nextPurgeCheck = undefined;
  }

  async reconcile(): Promise<number> {
    const { layout } = this.#node;
    const record = await readOsdRecord(layout);
    if (record?.phase === "Ready") return this.#run(record);
    if (record !== undefined) {
      await this.stop();
      await eraseOsd(this.#node, record);
    }
    const { osd } = this.#node.desired();
    return osd === undefined ? RESYNC_MS : this.#create(osd);
  }

  async #create(osd: NonNullable<StorageNodeSpec["osd"]>): Promise<number> {
    const { layout, host, roots, logger } = this.#node;
    if (await pathExists(layout.data("osd")))
      throw new Error(
        `${layout.data("osd")} exists without osd.json and is left as it is. If you do not need it, delete it`,
      );
    const map = await readOsdMap(this.#node);
    const entry = map?.osds.find(({ uuid }) => uuid === osd.uuid);
    if (map === undefined || entry === undefined) return this.#node.timeouts.ms(BUSY_MS);
    // An empty OSD under the same ID would claim to have data that it does not have.
    if (entry.up_from > 0)
      throw new Error(
        `OSD ${entry.osd} has run before, but its data is not on this node. ` +
          "Bring its disk back, or take the storage role from this node and give it back to create a new OSD",
      );
    const space = await findOsdSpace(host, roots, await listDataPartitions(host), {
      ...osd,
      limitBytes: this.#limitBytes,
    });
    if (space.bytes === 0)
      throw new Error(
        `there is no room for an OSD of at least ${storageSizeText(MIN_OSD_BYTES)} in ${roots.state}. ` +
          "Free some space, or raise sharePercent or maxSizePerNode of the SharedFilesystem",
      );
    const { fsid, created, epoch } = map;
    this.#state = "Starting";
    await createOsd(
      this.#node,
      { uuid: osd.uuid, id: entry.osd, ...space, map: { fsid, created, epoch } },
      osd.key,
    );
    logger.info("created the OSD", { id: entry.osd, ...space });
    return 0;
  }

  async #run(record: OsdRecord): Promise<number> {
    const { layout, host, roots, clock, logger, timeouts } = this.#node;
    await writeFileIfChanged(`${roots.state}/osd.env`, `OSD_ID=${record.id}\n`, { mode: 0o644 });
    await this.#daemon.start();
    const status = OsdStatus.safeParse(
      await host.queryDaemon(layout.socket("osd"), "status", timeouts.ms(5_000)),
    ).data;
    if (status?.state === "active") {
      this.#state = "Up";
      this.#nextPurgeCheck = undefined;
      return healthyPauseMs(this.#node);
    }
    if (this.#state !== "Starting") this.#state = "Down";
    this.#nextPurgeCheck ??= clock.now() + timeouts.ms(PURGE_CHECK_MS);
    if (clock.now() < this.#nextPurgeCheck) return timeouts.ms(BUSY_MS);
    this.#state = "Down";
    const map = await readOsdMap(this.#node);
    this.#nextPurgeCheck = undefined;
    if (map === undefined || !isPurged(record, map)) return BUSY_MS;
    await writeOsdRecord(layout, { ...record, phase: "Purged" });
    logger.info("Ceph has purged this node's OSD; freeing its space", { id: record.id });
    return 0;
  }
}

/** Undefined while Ceph cannot be reached or does not know this node yet. */
export async function readOsdMap(node: CephNode): Promise<OsdDump | undefined> {
  try {
    const map = await withCeph(node, clientLogin(node), (send) => query(send, "osd dump", OsdDump));
    // The node may have learned of a recovery during this pass. Its OSDs are then purged, but must be kept.
    return (await readLostOsd(node)) === undefined ? map : undefined;
  } catch (error) {
    if (error instanceof CephConnectError) return undefined;
    throw error;
  }
}
