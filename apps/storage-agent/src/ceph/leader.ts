import { STORAGE_REPORT_MAX_AGE_MS, type StorageClusterReport } from "@cluster-os/api";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import {
  canTrim,
  isLedBy,
  isOutdated,
  LAGGY_LIMIT_MS,
  monitorEntities,
  planCeph,
  planLaggyRestarts,
  planRepairs,
  REPAIR_INTERVAL_MS,
  reportCluster,
  type CephCommand,
  type CephSnapshot,
} from "@cluster-os/storage";
import type { CephConnection, CephSend } from "../host.ts";
import { BUSY_MS, loginAs, type CephNode } from "./node.ts";
import { takeSnapshot } from "./queries.ts";
import { TickCheck } from "./tick-check.ts";

const STEADY_MS = 10_000;
/** The checks before a node stops or leaves need a recent report at any timeout scale. */
const MAX_PAUSE_MS = STORAGE_REPORT_MAX_AGE_MS / 2;
/** One change is usually followed by others, so the leader polls more often for this long. */
const SETTLING_MS = 30_000;
const REPORT_LIFETIME_MS = 60_000;
const ETIMEDOUT = -110;

/** Measures how long a value has stayed the same. */
class StabilityTimer {
  #value: string | undefined;
  #since = 0;

  unchangedForMs(value: unknown, now: number): number {
    const text = JSON.stringify(value);
    if (text !== this.#value) this.#since = now;
    this.#value = text;
    return now - this.#since;
  }
}

/** Brings Ceph to the desired state and reports on it, while this node's monitor leads the quorum. */
export class Leader {
  readonly #node: CephNode;
  readonly #isLeader: () => boolean;
  readonly #tick: TickCheck;
  readonly #monitors = new StabilityTimer();
  readonly #outdated = new StabilityTimer();
  readonly #laggy = new StabilityTimer();
  readonly #cluster = new StabilityTimer();
  #last: { ceph: CephSnapshot; report: StorageClusterReport; at: number } | undefined;
  /** When the repair of each placement group was last requested. */
  readonly #repairs = new Map<unknown, number>();
  #rejection: string | undefined;
  /** Stays open between passes, because connecting costs more than a pass. */
  #connection: CephConnection | undefined;

  constructor(node: CephNode, isLeader: () => boolean) {
    this.#node = node;
    this.#isLeader = isLeader;
    this.#tick = new TickCheck(node);
  }

  report(): StorageClusterReport | undefined {
    const { clock, timeouts } = this.#node;
    const isFresh = this.#last !== undefined && clock.now() - this.#last.at < timeouts.ms(REPORT_LIFETIME_MS);
    return isFresh && this.#isLeader() ? this.#last?.report : undefined;
  }

  canTrim(): boolean {
    return this.#last !== undefined && canTrim(this.#last.ceph);
  }

  /** The last command that Ceph rejected, until it succeeds. */
  rejection(): string | undefined {
    return this.#isLeader() ? this.#rejection : undefined;
  }

  async reconcile(): Promise<number> {
    if (!this.#isLeader()) {
      this.#last = undefined;
      this.disconnect();
      return RESYNC_MS;
    }
    const login = loginAs(this.#node, monitorEntities(this.#node.desired().node.name).admin.name);
    const { send } = (this.#connection ??= await this.#node.host.connectCeph(login));
    // A connection that has had a timeout or an error may never recover.
    let hasTimedOut = false;
    try {
      const pauseMs = await this.#sync(async (command) => {
        const response = await send(command);
        hasTimedOut ||= response.code === ETIMEDOUT;
        return response;
      });
      return Math.min(this.#node.timeouts.ms(pauseMs), MAX_PAUSE_MS);
    } catch (error) {
      this.disconnect();
      throw error;
    } finally {
      if (hasTimedOut) this.disconnect();
    }
  }

  disconnect(): void {
    this.#connection?.[Symbol.dispose]();
    this.#connection = undefined;
  }

  /** Resolves to the pause before the next pass, unscaled. */
  async #sync(send: CephSend): Promise<number> {
    const { clock, timeouts } = this.#node;
    const queriedAt = clock.now();
    const ceph = await takeSnapshot(send, this.#last?.ceph);
    const desired = this.#node.desired();
    if (!isLedBy(ceph, desired) || (await this.#tick.run(send, ceph.status, queriedAt))) {
      this.#last = undefined;
      return BUSY_MS;
    }
    const now = clock.now();
    const report = reportCluster(
      ceph,
      desired,
      new Date(clock.wallTime()).toISOString(),
      this.#last?.report.nearFull,
    );
    this.#last = { ceph, report, at: now };
    await this.#restartLaggy(send, ceph, now);
    const monitorsUnchangedForMs = this.#monitors.unchangedForMs(
      [ceph.monitors.epoch, desired.monitors],
      now,
    );
    const outdatedForMs = this.#outdated.unchangedForMs([isOutdated(ceph, desired), ceph.revision], now);
    if (
      await this.#apply(
        send,
        planCeph(ceph, desired, { patience: timeouts.scale, monitorsUnchangedForMs, outdatedForMs }),
      )
    )
      return BUSY_MS / 4;
    await this.#repair(send, ceph, now);
    return this.#pauseAfter(ceph, report, now);
  }

  async #restartLaggy(send: CephSend, ceph: CephSnapshot, now: number): Promise<void> {
    const restarts = planLaggyRestarts(ceph);
    // A restart changes the epoch, so a report from before it cannot cause another.
    const laggyForMs = this.#laggy.unchangedForMs([ceph.osdMap.epoch, restarts], now);
    if (restarts.length > 0 && laggyForMs >= this.#node.timeouts.ms(LAGGY_LIMIT_MS))
      await this.#apply(send, restarts);
  }

  async #repair(send: CephSend, ceph: CephSnapshot, now: number): Promise<void> {
    for (const command of planRepairs(ceph)) {
      const pg = command.arguments["pgid"];
      if (now - (this.#repairs.get(pg) ?? -Infinity) < REPAIR_INTERVAL_MS) continue;
      if (await this.#apply(send, [command])) this.#repairs.set(pg, now);
    }
  }

  /** A rejected command does not block the others. Resolves to whether Ceph accepted any. */
  async #apply(send: CephSend, commands: readonly CephCommand[]): Promise<boolean> {
    let isChanged = false;
    let rejection: string | undefined;
    for (const command of commands) {
      const { code, message } = await send(command);
      if (code === 0) this.#node.logger.info("changed Ceph", { command: command.arguments });
      else rejection ??= `Ceph rejected ${JSON.stringify(command.arguments)} (${code}): ${message}`;
      isChanged ||= code === 0;
    }
    if (rejection !== undefined && rejection !== this.#rejection)
      this.#node.logger.warn("a command failed", { refusal: rejection });
    this.#rejection = rejection;
    return isChanged;
  }

  #pauseAfter(ceph: CephSnapshot, report: StorageClusterReport, now: number): number {
    const facts = [ceph.osdMap.epoch, ceph.monitors.epoch, report.quorum, report.available, report.redundant];
    if (this.#cluster.unchangedForMs(facts, now) >= this.#node.timeouts.ms(SETTLING_MS)) return STEADY_MS;
    return report.created ? 3 * BUSY_MS : BUSY_MS;
  }
}
