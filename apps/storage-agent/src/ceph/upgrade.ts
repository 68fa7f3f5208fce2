import type { CephBinariesStatus, OutdatedDaemon } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { CephStatus, FsDump, MonDump, OsdDump, restartObstacle } from "@cluster-os/storage";
import { z } from "zod";
import { CephConnectError } from "../host.ts";
import { controlUnit } from "./daemon.ts";
import { diskLayout } from "./disk-store.ts";
import { clientLogin, IDLE_MS, withCeph, type CephNode } from "./node.ts";
import { BinaryReader, type Binaries } from "./binaries.ts";
import { query } from "./queries.ts";

/** Longer than Ceph's status lags behind the restart of a daemon. */
const CHECK_MS = 20_000;
const OVERDUE_MS = 300_000;

/** `mgr metadata` and `mds metadata` list the daemons that run. */
const Metadata = z.array(z.object({ name: z.string() }));

/** Reports this node's outdated daemons, and restarts the one that has the operator's restart slot. */
export class Upgrade {
  readonly #node: CephNode;
  readonly #reader: BinaryReader;
  #binaries: Binaries | undefined;
  /** The unit that has the restart slot, and since when Ceph could do without it. */
  #ready: { readonly unit: string; readonly since: number } | undefined;
  #restarted: { readonly daemon: OutdatedDaemon; readonly at: number } | undefined;
  #obstacle: string | undefined;

  constructor(node: CephNode) {
    this.#node = node;
    this.#reader = new BinaryReader(node);
  }

  status(): CephBinariesStatus | undefined {
    const { type, unit } = this.#restarted?.daemon ?? {};
    return (
      this.#binaries && {
        ...this.#binaries,
        ...(type && unit !== undefined && { restarted: { type, unit, overdue: this.#isOverdue() } }),
        ...(this.#obstacle !== undefined && { waitingFor: this.#obstacle }),
      }
    );
  }

  async reconcile(): Promise<number> {
    const { clock, timeouts } = this.#node;
    // A pass that fails starts the wait again.
    const ready = this.#ready;
    this.#ready = undefined;
    this.#binaries = await this.#reader.read();
    if (this.#restarted !== undefined) await this.#checkReturn(this.#restarted.daemon);
    if (this.#restarted !== undefined) return timeouts.ms(this.#isOverdue() ? CHECK_MS : IDLE_MS);

    const daemon = this.#due();
    this.#obstacle = daemon && (await this.#findObstacle());
    if (daemon === undefined) return RESYNC_MS;
    if (this.#obstacle !== undefined) return timeouts.ms(CHECK_MS);
    const since = ready?.unit === daemon.unit ? ready.since : clock.now();
    const remainingMs = since + timeouts.ms(CHECK_MS) - clock.now();
    if (remainingMs > 0) {
      this.#ready = { unit: daemon.unit, since };
      return remainingMs;
    }
    // The operator may have withdrawn the slot while Ceph was queried.
    if (this.#due() === daemon) await this.#restart(daemon);
    return timeouts.ms(IDLE_MS);
  }

  #due(): OutdatedDaemon | undefined {
    const { restart } = this.#node.desired();
    if (restart === undefined || restart.installed !== this.#binaries?.installed) return undefined;
    return this.#binaries.outdated.find(({ unit }) => unit === restart.unit);
  }

  async #restart(daemon: OutdatedDaemon): Promise<void> {
    const { clock, logger } = this.#node;
    logger.info("restarting a daemon with the installed version of Ceph", { unit: daemon.unit });
    this.#restarted = { daemon, at: clock.now() };
    await controlUnit(this.#node, "try-restart", daemon.unit);
  }

  async #checkReturn({ type, unit }: OutdatedDaemon): Promise<void> {
    const { host, layout, timeouts } = this.#node;
    const disk = /@(.+)\.service$/.exec(unit)?.[1];
    const socket = (disk === undefined ? layout : diskLayout(layout, disk)).socket(type);
    const responds = (await host.queryDaemon(socket, "version", timeouts.ms(5_000))) !== undefined;
    this.#obstacle = responds ? await this.#findObstacle() : "it does not respond";
    if (this.#obstacle === undefined) this.#restarted = undefined;
  }

  #isOverdue(): boolean {
    const { clock, timeouts } = this.#node;
    return this.#restarted !== undefined && clock.now() - this.#restarted.at >= timeouts.ms(OVERDUE_MS);
  }

  /** Queries Ceph directly, because the reports that the operator has seen can be half a minute old. */
  async #findObstacle(): Promise<string | undefined> {
    try {
      return await withCeph(this.#node, clientLogin(this.#node), async (send) =>
        restartObstacle({
          status: await query(send, "status", CephStatus),
          monitors: await query(send, "mon dump", MonDump),
          osdMap: await query(send, "osd dump", OsdDump),
          filesystems: await query(send, "fs dump", FsDump),
          managers: await query(send, "mgr metadata", Metadata),
          metadataServers: await query(send, "mds metadata", Metadata),
        }),
      );
    } catch (error) {
      if (error instanceof CephConnectError) return error.message;
      throw error;
    }
  }
}
