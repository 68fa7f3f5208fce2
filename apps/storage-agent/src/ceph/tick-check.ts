/**
 * A monitor of Ceph 18 can lose its periodic tick, probably through a stale timer pointer when its very first election times out. It
 * still responds and can lead, but never replaces a dead MDS or manager, and never renews the daemons' keys. A restart repairs it.
 */
import { cephCommand, type CephStatus } from "@cluster-os/storage";
import type { CephSend } from "../host.ts";
import { controlUnit, unitOf } from "./daemon.ts";
import type { CephNode } from "./node.ts";

/** No health check has this code. Only the leader's tick removes a mute that has expired. */
const PROBE = "CLUSTER_OS_TICK_CHECK";
/** Several ticks. */
const LIMIT_MS = 12_000;

/** Checks once per election that this node's monitor, as the leader, runs its tick. Restarts it if it does not. */
export class TickCheck {
  readonly #node: CephNode;
  #probe: { readonly election: number | undefined; readonly sentAt: number } | undefined;

  constructor(node: CephNode) {
    this.#node = node;
  }

  /** Ceph produced `status` after `queriedAt`. Resolves to whether the monitor is restarting. */
  async run(send: CephSend, status: CephStatus, queriedAt: number): Promise<boolean> {
    const { clock, logger, timeouts } = this.#node;
    if (this.#probe === undefined || this.#probe.election !== status.election_epoch) {
      const { code } = await send(cephCommand("health mute", { code: PROBE, ttl: "1s", sticky: true }));
      if (code === 0) this.#probe = { election: status.election_epoch, sentAt: clock.now() };
      return false;
    }
    const isPending = status.health.mutes?.some(({ code }) => code === PROBE) ?? false;
    if (!isPending || queriedAt - this.#probe.sentAt < timeouts.ms(LIMIT_MS)) return false;
    logger.warn("restarting the monitor, because it has stopped its periodic checks");
    this.#probe = undefined;
    await controlUnit(this.#node, "try-restart", unitOf("mon"));
    return true;
  }
}
