import { stat } from "node:fs/promises";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import {
  CephStatus,
  compareCephVersions,
  daemonName,
  FsDump,
  MonDump,
  nextToRestart,
  OsdDump,
  UPGRADE_ORDER,
  type RunningDaemon,
} from "@cluster-os/storage";
import { z } from "zod";
import { CephConnectError, type CephSend } from "../host.ts";
import { controlUnit, unitOf } from "./daemon.ts";
import { listLocalOsds } from "./local-osds.ts";
import { clientLogin, runLocal, withCeph, type CephNode } from "./node.ts";
import { query } from "./queries.ts";

/** Longer than Ceph's status lags behind the restart of a daemon. */
const CHECK_MS = 20_000;

/** `mon metadata` and its siblings. An OSD has an ID instead of a name, and no version before its first start. */
const Metadata = z.array(
  z.object({ name: z.string().optional(), id: z.number().optional(), ceph_version: z.string().optional() }),
);
const Version = z.object({ version: z.string() });

/** Restarts this node's daemons that run an older version than is installed, each when it is its turn. */
export class Upgrade {
  readonly #node: CephNode;
  readonly #installed = new Map<string, { readonly changedAt: number; readonly version: string }>();
  /** Stays set until Ceph lists no old daemon of this node, which covers the OSDs of added disks. */
  #isUnderWay = false;
  /** The unit that was due in the last pass. */
  #due: string | undefined;

  constructor(node: CephNode) {
    this.#node = node;
  }

  async round(): Promise<number> {
    const node = this.#node;
    this.#isUnderWay ||= await this.#hasOldDaemon();
    if (!this.#isUnderWay) return RESYNC_MS;
    const before = this.#due;
    this.#due = undefined;
    const unit = await withCeph(node, clientLogin(node), (send) => this.#findDue(send)).catch(
      (error: unknown) => {
        if (error instanceof CephConnectError) return undefined;
        throw error;
      },
    );
    if (unit !== undefined && unit === before) {
      node.logger.info("restarting a daemon with the installed version of Ceph", { unit });
      await controlUnit(node, "try-restart", unit);
    } else this.#due = unit;
    return node.timeouts.ms(CHECK_MS);
  }

  /** Starts no process while the programs are unchanged. */
  async #hasOldDaemon(): Promise<boolean> {
    const { host, layout, timeouts } = this.#node;
    for (const type of UPGRADE_ORDER) {
      const running = Version.safeParse(
        await host.queryDaemon(layout.socket(type), "version", timeouts.ms(5_000)),
      ).data;
      if (running && (await this.#isOld({ type, ...running }))) return true;
    }
    return false;
  }

  async #isOld({ type, version }: Omit<RunningDaemon, "id">): Promise<boolean> {
    const program = `/usr/bin/ceph-${type}`;
    const changedAt = (await stat(program)).ctimeMs;
    let installed = this.#installed.get(type);
    if (installed?.changedAt !== changedAt) {
      installed = { changedAt, version: await runLocal(this.#node, program, "--version") };
      this.#installed.set(type, installed);
    }
    return compareCephVersions(version, installed.version) < 0;
  }

  async #findDue(send: CephSend): Promise<string | undefined> {
    const daemons: RunningDaemon[] = [];
    for (const type of UPGRADE_ORDER)
      for (const { name, id, ceph_version: version } of await query(send, `${type} metadata`, Metadata))
        if (version !== undefined) daemons.push({ type, id: name ?? String(id), version });
    const old = new Map<RunningDaemon, string>();
    for (const daemon of daemons) {
      const unit = await this.#localUnit(daemon);
      if (unit !== undefined && (await this.#isOld(daemon))) old.set(daemon, unit);
    }
    this.#isUnderWay = old.size > 0;
    const ceph = {
      status: await query(send, "status", CephStatus),
      monitors: await query(send, "mon dump", MonDump),
      osdMap: await query(send, "osd dump", OsdDump),
      filesystems: await query(send, "fs dump", FsDump),
    };
    const next = nextToRestart(ceph, daemons);
    return next && old.get(next);
  }

  async #localUnit({ type, id }: RunningDaemon): Promise<string | undefined> {
    const { layout } = this.#node;
    const { name } = this.#node.desired().node;
    if (type !== "osd") return id === (type === "mon" ? name : daemonName(name)) ? unitOf(type) : undefined;
    const osd = (await listLocalOsds(layout)).find((local) => String(local.id) === id);
    return (
      osd &&
      (osd.directory === layout.data("osd") ? unitOf("osd") : `cluster-os-ceph-osd@${osd.uuid}.service`)
    );
  }
}
