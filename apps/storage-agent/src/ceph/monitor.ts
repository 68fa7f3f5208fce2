import type { StorageNodeStatus } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import { pathExists } from "@cluster-os/std/drivers";
import {
  addressOfMonitor,
  cephCommand,
  isMonitorRemoved,
  mayJoinNow,
  MonDump,
  MONITOR_ENTITY,
  monitorHosts,
  MonStatus,
} from "@cluster-os/storage";
import { CephConnectError, type CephLogin } from "../host.ts";
import { Daemon } from "./daemon.ts";
import {
  createCluster,
  issueKeys,
  joinCluster,
  publishMonitorKey,
  archiveStore,
  writeMonitorKeyring,
} from "./monitor-store.ts";
import { BUSY_MS, clientLogin, IDLE_MS, loginAs, withCeph, type CephNode } from "./node.ts";
import { sendOrThrow, query } from "./queries.ts";

/** How often a monitor without a quorum checks whether it has been removed. */
const REMOVAL_CHECK_MS = 15_000;

/** This node's monitor, with the manager and the MDS that run beside it. */
export class Monitor {
  readonly #node: CephNode;
  readonly #daemons: Record<"mds" | "mgr" | "mon", Daemon>;
  #status: MonStatus | undefined;
  #state: StorageNodeStatus["monitor"];
  #hasKeys = false;
  #nextRemovalCheck: number | undefined;
  #waitingSince: number | undefined;
  #queriesAllMembers = false;

  constructor(node: CephNode) {
    this.#node = node;
    this.#daemons = {
      mds: new Daemon(node, "mds"),
      mgr: new Daemon(node, "mgr"),
      mon: new Daemon(node, "mon"),
    };
  }

  state(): StorageNodeStatus["monitor"] {
    return this.#state;
  }

  /** Whether this monitor leads the quorum, and has the keys to act on it. */
  isLeader(): boolean {
    return this.#hasKeys && this.#status?.state === "leader";
  }

  /** The desired monitors, and those in the local monitor's map. */
  addresses(): string[] {
    const actual = this.#status?.monmap.mons.map(addressOfMonitor) ?? [];
    return [...new Set([...this.#node.desired().monitors.map(({ address }) => address), ...actual])].sort();
  }

  async stop(): Promise<void> {
    this.#status = this.#state = this.#nextRemovalCheck = undefined;
    this.#hasKeys = false;
    for (const daemon of Object.values(this.#daemons)) await daemon.stop();
  }

  async reconcile(): Promise<number> {
    const { layout, host, timeouts } = this.#node;
    if (!(await pathExists(layout.data("mon")))) {
      const { monitors, node: self, monitorKey } = this.#node.desired();
      this.#state = undefined;
      if (monitorKey === undefined || !monitors.some(({ name }) => name === self.name)) return RESYNC_MS;
      this.#state = "Starting";
      await writeMonitorKeyring(this.#node, monitorKey);
      if (!(await this.#create())) return timeouts.ms(BUSY_MS);
    }
    this.#state ??= "Starting";
    await this.#daemons.mon.start();
    await publishMonitorKey(this.#node);
    for (const daemon of ["mgr", "mds"] as const)
      if (await pathExists(`${layout.data(daemon)}/keyring`)) await this.#daemons[daemon].start();

    this.#status = MonStatus.safeParse(
      await host.queryDaemon(layout.socket("mon"), "mon_status", timeouts.ms(5_000)),
    ).data;
    if (this.#status?.state !== "leader" && this.#status?.state !== "peon") return this.#withoutQuorum();
    this.#state = "InQuorum";
    this.#nextRemovalCheck = undefined;
    if (this.#hasKeys) return IDLE_MS;
    await issueKeys(this.#node);
    this.#hasKeys = true;
    return 0;
  }

  /** Resolves to whether there is a store now. */
  async #create(): Promise<boolean> {
    const { clock, logger } = this.#node;
    const desired = this.#node.desired();
    if (desired.founder === desired.node.name) {
      await createCluster(this.#node);
      logger.info("created the Ceph cluster", { fsid: desired.fsid });
      return true;
    }
    const map = await withCeph(
      this.#node,
      this.#searching(loginAs(this.#node, MONITOR_ENTITY.name)),
      async (send) => {
        this.#waitingSince ??= clock.now();
        const mayJoin = mayJoinNow(
          desired,
          await query(send, "mon dump", MonDump),
          clock.now() - this.#waitingSince,
        );
        return mayJoin ? sendOrThrow(send, cephCommand("mon getmap")) : undefined;
      },
    );
    if (map === undefined) return false;
    await joinCluster(this.#node, map);
    this.#waitingSince = undefined;
    logger.info("joining Ceph's monitors");
    return true;
  }

  /** Every other attempt tries all members, because the quorum may have none of the desired monitors yet. */
  #searching(login: CephLogin): CephLogin {
    const { members = [], node: self } = this.#node.desired();
    const others = members.filter(({ name, state }) => name !== self.name && state !== "revoked");
    const addresses = [
      ...this.addresses(),
      ...(this.#queriesAllMembers ? others.map(({ address }) => address) : []),
    ];
    this.#queriesAllMembers = !this.#queriesAllMembers;
    return { ...login, monitors: monitorHosts(addresses) };
  }

  async #withoutQuorum(): Promise<number> {
    const { clock, logger, timeouts } = this.#node;
    if (this.#state === "InQuorum") this.#state = "OutOfQuorum";
    this.#nextRemovalCheck ??= clock.now() + timeouts.ms(REMOVAL_CHECK_MS);
    if (clock.now() < this.#nextRemovalCheck) return timeouts.ms(BUSY_MS / 2);
    this.#state = "OutOfQuorum";
    const map = await withCeph(this.#node, this.#searching(clientLogin(this.#node)), (send) =>
      query(send, "mon dump", MonDump),
    ).catch((error: unknown) => {
      if (!(error instanceof CephConnectError)) throw error;
    });
    this.#nextRemovalCheck = undefined;
    if (map === undefined || !isMonitorRemoved(this.#node.desired(), this.#status, map)) return 0;
    await this.stop();
    await archiveStore(this.#node);
    logger.info("Ceph has removed this node's monitor; its store was archived");
    return 0;
  }
}
