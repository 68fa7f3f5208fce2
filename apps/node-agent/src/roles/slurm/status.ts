import { isDeepStrictEqual } from "node:util";
import type { SlurmNodeStatus } from "@cluster-os/api";
import { describeError, type Clock, type Instant, type Logger, type Timeouts } from "@cluster-os/std";
import type { ControllerObserved } from "./controller.ts";
import type { DesiredController, DesiredSlurm } from "./desired.ts";
import { isIdle, type NodeQueryResult } from "./node-query.ts";
import type { SlurmObjects } from "./objects.ts";
import type { SlurmObserved } from "./plan.ts";
import { QuerySchedule } from "./query-schedule.ts";
import type { RegistrationWatch } from "./registration.ts";
import { isReportComplete, slurmReport, type ControllerView } from "./report.ts";

export interface ManageResult extends ControllerView {
  /** True if there is no job, every node is registered and idle, and nothing is left to do. */
  readonly isIdle?: boolean;
}

/** The queries to slurmctld. Each starts processes. */
export interface SlurmQueries {
  /** This node's state in SLURM. */
  view(node: string, signal: AbortSignal): Promise<NodeQueryResult>;
  /** Applies the desired drains and registrations, and returns the state of all nodes and jobs. */
  manage(desired: Pick<DesiredController, "drains" | "config">, signal: AbortSignal): Promise<ManageResult>;
}

export interface SlurmStatusOptions {
  readonly driver: SlurmQueries;
  readonly registration: RegistrationWatch;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface StatusInputs {
  readonly objects: SlurmObjects | undefined;
  readonly desired: DesiredSlurm | undefined;
  readonly node: SlurmObserved;
  readonly controller: ControllerObserved;
  readonly problems: readonly string[];
}

/** The shortest time between two updates, and the period of a node whose state slurmctld has not confirmed. */
export const STATUS_MS = 3000;
/** The shortest period of a registered node. A thousand nodes may query one slurmctld. */
const VIEW_MS = 15_000;
/** After a restart, the previous report stays for this long while the new one is incomplete. */
const SETTLE_MS = 20_000;
/** A failover ends within this time, so a shorter outage is not reported. */
const OUTAGE_MS = 60_000;
const UNKNOWN_VIEW = { states: ["UNKNOWN"], reason: "slurmctld does not know this node" };
const UNREACHABLE_VIEW = { states: [], reason: "slurmctld has not responded for a minute" };

/** What the SlurmCluster's status shows of jobs and nodes. A change there may concern this node. */
export function activityOf(objects: SlurmObjects | undefined): unknown {
  const { jobs, nodes, drains, activeController } = objects?.cluster?.status ?? {};
  return [jobs, nodes, drains, activeController, objects?.config];
}

/** Builds the node's SLURM status, and decides when that needs a query to slurmctld. */
export class SlurmStatus {
  readonly #options: SlurmStatusOptions;
  readonly #views: QuerySchedule;
  readonly #manages: QuerySchedule;
  #startedAt: Instant | undefined;
  #viewedAt: Instant = -Infinity;
  #unreachableSince: Instant | undefined;
  #activity: unknown;
  #controllerInputs: unknown;
  #renewal: { readonly time: string | undefined; readonly at: Instant } | undefined;
  #view: SlurmNodeStatus["view"];
  #controllerView: ControllerView | undefined;
  #report: SlurmNodeStatus | undefined;

  constructor(options: SlurmStatusOptions) {
    this.#options = options;
    const { timeouts } = options;
    const busyMs = timeouts.ms(5000);
    this.#views = new QuerySchedule({ busyMs: Math.max(VIEW_MS, busyMs), idleMs: 120_000, settleMs: 10_000 });
    this.#manages = new QuerySchedule({
      busyMs,
      idleMs: Math.max(60_000, busyMs),
      settleMs: timeouts.ms(4000),
    });
  }

  /** Undefined until it is known. */
  get report(): SlurmNodeStatus | undefined {
    return this.#report;
  }

  /** Notes that this node's state in SLURM may have changed. */
  nodeChanged(): void {
    this.#views.changed(this.#options.clock.now());
  }

  /** Notes that a job or any node may have changed in the local slurmctld. */
  controllerChanged(): void {
    this.#manages.changed(this.#options.clock.now());
  }

  /** Returns the time of the next update, if one is needed without an event. */
  async update(inputs: StatusInputs, signal: AbortSignal): Promise<Instant> {
    const now = this.#options.clock.now();
    this.#startedAt ??= now;
    const dueAt = Math.min(
      await this.#updateView(inputs, now, signal),
      await this.#manage(inputs, now, signal),
    );
    const observed = {
      ...inputs,
      ...(this.#view && { view: this.#view }),
      controllerView: this.#controllerView,
    };
    const isSettling =
      this.#report === undefined && now - this.#startedAt < this.#options.timeouts.ms(SETTLE_MS);
    if (isSettling && !isReportComplete(observed)) return now + STATUS_MS;
    this.#report = slurmReport(observed);
    return dueAt;
  }

  async #updateView(
    { objects, desired, node }: StatusInputs,
    now: Instant,
    signal: AbortSignal,
  ): Promise<Instant> {
    const { registration, timeouts } = this.#options;
    if (!desired || node.units["slurmd.service"] !== "active") {
      registration.stopped();
      [this.#unreachableSince, this.#view] = [undefined, undefined];
      return Infinity;
    }
    this.#detectActivity(objects, now);
    if (now >= this.#viewDueAt) {
      this.#viewedAt = now;
      const result = await this.#options.driver.view(desired.nodeName, signal);
      registration.record(result, desired.controllerEpoch, now);
      this.#views.queried(now, typeof result !== "string" && isIdle(result));
      this.#unreachableSince = result === "no-response" ? (this.#unreachableSince ?? now) : undefined;
      const isOutage = now - (this.#unreachableSince ?? now) >= timeouts.ms(OUTAGE_MS);
      if (result === "no-response") this.#view = isOutage ? UNREACHABLE_VIEW : undefined;
      else this.#view = result === "unknown" ? UNKNOWN_VIEW : result;
    }
    // A Lease that is no longer renewed causes no event.
    return Math.min(this.#viewDueAt, now + VIEW_MS);
  }

  /** Whether slurmd runs, and slurmctld responded to the last query about this node. */
  get hasResponse(): boolean {
    return this.#view !== undefined && this.#unreachableSince === undefined;
  }

  get #viewDueAt(): Instant {
    if (this.hasResponse && !this.#options.registration.isForgotten) return this.#views.dueAt;
    return this.#viewedAt + this.#options.timeouts.ms(STATUS_MS);
  }

  /** Without renewals of the Lease, either the controller has failed or this node is cut off and misses the events. */
  #detectActivity(objects: SlurmObjects | undefined, now: Instant): void {
    const time = objects?.lease?.spec?.renewTime;
    if (!this.#renewal || this.#renewal.time !== time) this.#renewal = { time, at: now };
    const activity = activityOf(objects);
    const isOverdue = now - this.#renewal.at >= this.#options.timeouts.ms(VIEW_MS - STATUS_MS);
    if (isOverdue || !isDeepStrictEqual(activity, this.#activity)) this.#views.changed(now);
    this.#activity = activity;
  }

  async #manage({ desired, controller }: StatusInputs, now: Instant, signal: AbortSignal): Promise<Instant> {
    const { driver, logger } = this.#options;
    const { fencer, configHash } = controller;
    if (!desired?.controller || fencer?.state !== "running") {
      [this.#controllerView, this.#controllerInputs] = [undefined, undefined];
      return Infinity;
    }
    const inputs = [desired.controller.drains, desired.controller.config, fencer.pid, configHash];
    if (!isDeepStrictEqual(inputs, this.#controllerInputs)) this.#manages.changed(now);
    this.#controllerInputs = inputs;
    if (now < this.#manages.dueAt) return this.#manages.dueAt;
    this.#manages.queried(now, false);
    try {
      const { isIdle: isClusterIdle = false, ...view } = await driver.manage(desired.controller, signal);
      this.#manages.queried(now, isClusterIdle);
      this.#controllerView = view;
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("slurmctld is not responding", { error: describeError(error) });
      // Nothing else shows an idle node that slurmctld hangs.
      this.#views.changed(now);
      // An outdated job usage would let the operator remove an environment that a new job needs.
      const last = this.#controllerView;
      this.#controllerView = last && { jobs: last.jobs, nodes: last.nodes, drains: last.drains };
    }
    return this.#manages.dueAt;
  }
}
