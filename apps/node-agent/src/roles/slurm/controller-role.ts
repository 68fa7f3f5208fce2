import { readSlurmLease } from "@cluster-os/api";
import type { FencerStatus } from "@cluster-os/fencer";
import { distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import {
  CHANGE_FIELD,
  describeError,
  type Clock,
  type Instant,
  type Logger,
  type Timeouts,
} from "@cluster-os/std";
import type { ConfigAction } from "./configuration.ts";
import { planController, type ControllerAction, type ControllerObserved } from "./controller.ts";
import type { DatabaseAction } from "./database.ts";
import { planState, replicaRoleIn, stateProblems, workLeft, type SlurmState } from "./state.ts";
import {
  deadlineMs,
  majorityDeadlineMs,
  leaseDurationToWrite,
  renewalMs,
  restartLeaseSeconds,
  renewalScope,
  scaledLeaseSeconds,
  type FencingObserved,
  type RenewalScope,
} from "./fencing.ts";
import type { Self } from "../role.ts";
import type { DesiredController, DesiredSlurm } from "./desired.ts";
import type { SlurmKube, SlurmObjects } from "./objects.ts";

/** What the controller role reads and changes on the node. */
export interface ControllerDriver {
  observeController(signal: AbortSignal): Promise<Omit<ControllerObserved, "state">>;
  /** The small part of that which each renewal needs. */
  observeFencing(signal: AbortSignal): Promise<Omit<FencingObserved, "state">>;
  /** Resolves with slurmctld's message if it rejected a configuration. */
  applyControllerAction(action: ControllerDriverAction, signal: AbortSignal): Promise<string | undefined>;
  extend(epoch: number, deadlineMs: number, signal: AbortSignal): Promise<FencerStatus>;
  /** False if the node is shutting down, or if that is unknown. */
  staysUp(signal: AbortSignal): Promise<boolean>;
  /** Milliseconds since boot, suspended time included. */
  bootTimeMs(): number;
}

export type ControllerDriverAction = Extract<
  ControllerAction,
  {
    kind:
      | ConfigAction["kind"]
      | DatabaseAction["kind"]
      | "write-mail"
      | "use-token-key"
      | "start-controller"
      | "stop-controller"
      | "start-rest"
      | "stop-rest";
  }
>;

export interface Outcome {
  readonly problems: readonly string[];
  /** True if there was nothing to do, and only an event can change that. */
  readonly isSettled: boolean;
}

export interface ControllerRoleOptions {
  readonly driver: ControllerDriver;
  readonly state: SlurmState;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** After this time without a majority, the next pass tries to save again. */
const SAVE_MS = 10_000;
/** A takeover that lasts longer is waiting for other nodes, and fast passes no longer help. */
const QUICK_MS = 15_000;

/** Runs slurmctld on the newest saved state while this node holds the Lease, and maintains the local replica of that state. */
export class ControllerRole {
  readonly #options: ControllerRoleOptions;
  #renewedAt: Instant = Number.NEGATIVE_INFINITY;
  /** The start of the last renewal whose deadline the fencer accepted. */
  #grantedAt: Instant = Number.NEGATIVE_INFINITY;
  #scope: RenewalScope = "nothing";
  /** The epoch in which slurmctld last had its deadline extended by the Lease. */
  #ranIn: number | undefined;
  /** The Lease lasts until then at least, in milliseconds since boot: slurmctld's deadline may be that late. */
  #lastsUntilMs: number | undefined;
  /** The last deadline that a majority granted. */
  #heldDeadlineMs = 0;
  /** The desired state at the last renewal pass. */
  #desired: DesiredController | undefined;
  /** The Lease's epoch and release request, and when they were first seen. */
  #term: { readonly key: string; readonly since: Instant } | undefined;
  /** The smallest amount of remaining work in this term, and when it was reached. */
  #least: { readonly left: number; readonly since: Instant } | undefined;
  #fencer: FencerStatus | undefined;
  readonly #renewals = new Notifier();
  /** Fires when {@link isHolder} changes. */
  readonly holderChanged: Trigger = distinct(this.#renewals.trigger, () => this.isHolder);
  /** Fires when a renewal finds that slurmctld has started or exited. */
  readonly slurmctldChanged: Trigger = distinct(this.#renewals.trigger, () => {
    const { state, pid, starts, epoch } = this.#fencer ?? {};
    return [state, pid, starts, epoch];
  });

  constructor(options: ControllerRoleOptions) {
    this.#options = options;
  }

  /** Whether this node held the Lease at the last renewal pass. */
  get isHolder(): boolean {
    return this.#desired !== undefined;
  }

  /** Whether slurmctld may run for at least half of the Lease's duration without another extension. */
  get hasTimeToSpare(): boolean {
    const desired = this.#desired;
    if (!desired || desired.lease.isReleaseWanted || this.#ranIn !== desired.lease.epoch) return false;
    const ageMs = this.#options.clock.now() - this.#grantedAt;
    return this.#scope === "controller" && ageMs < (this.#leaseSeconds(desired) * 1000) / 2;
  }

  /** True from the election until slurmctld may run. No job can be submitted in that time, so passes should be fast. */
  isTakingOver(desired: DesiredController | undefined): boolean {
    if (!desired || desired.lease.isReleaseWanted || this.#ranIn === desired.lease.epoch) return false;
    const isSeen = this.#term?.key === termOf(desired);
    return !isSeen || this.#options.clock.now() - (this.#term?.since ?? 0) < QUICK_MS;
  }

  /** Whether slurmctld is stopping here while another node waits for its state. */
  isLeaving(desired: DesiredController | undefined): boolean {
    const state = this.#options.state.observe();
    const hasMajority = state.kind === "open" && state.status.heldUntil !== undefined;
    return desired ? desired.lease.isReleaseWanted : hasMajority;
  }

  async observe(signal: AbortSignal): Promise<ControllerObserved> {
    const { driver, state } = this.#options;
    return { ...(await driver.observeController(signal)), state: state.observe() };
  }

  /** Opens the local replica and applies the Lease's replica set. Returns false once there is nothing left to do. */
  async maintainReplica(objects: SlurmObjects | undefined, self: Self): Promise<boolean> {
    const { state, logger } = this.#options;
    const action = planState(state.observe(), readSlurmLease(objects?.lease), self.name);
    switch (action?.kind) {
      case undefined:
        return false;
      case "open":
        if (self.address !== undefined) await state.open({ name: self.name, address: self.address });
        return true;
      case "set-replicas":
        logger.info("changing the replica set of the controller's state", { replicas: action.replicas });
        state.setReplicas(action.replicas);
        return true;
      default:
        return action satisfies never;
    }
  }

  /** Applies the desired state of the controller. */
  async reconcile(kube: SlurmKube, desired: DesiredSlurm | undefined, signal: AbortSignal): Promise<Outcome> {
    const { state, logger } = this.#options;
    const lease = desired?.controller?.lease;
    const observed = await this.observe(signal);
    const problems = [...stateProblems(observed.state, lease), ...databaseProblems(desired?.controller)];
    const actions = planController(observed, desired?.controller);
    for (const action of actions) {
      const why = "why" in action ? { why: action.why } : {};
      logger.info("applying a change to the SLURM controller", {
        [CHANGE_FIELD]: "slurm",
        action: action.kind,
        epoch: lease?.epoch ?? 0,
        ...why,
      });
      try {
        await this.#execute(action, kube, state, signal);
      } catch (error) {
        signal.throwIfAborted();
        logger.warn("cannot apply a change to the SLURM controller", { error: describeError(error) });
        return { problems: [...problems, `controller: ${describeError(error)}`], isSettled: false };
      }
    }
    const isServing =
      observed.fencer?.state === "running" && replicaRoleIn(lease?.epoch ?? 0, observed.state) === "leads";
    return { problems, isSettled: actions.length === 0 && (!lease || isServing) };
  }

  /** Renews the controller's Lease if that is due, and extends slurmctld's deadline. */
  async renew(kube: SlurmKube, desired: DesiredController | undefined, signal: AbortSignal): Promise<void> {
    const { driver, clock } = this.#options;
    const stalledMs = this.#stalledMs(desired);
    this.#desired = desired;
    this.#renewals.notify();
    if (!desired) return;
    const { lease } = desired;
    const leaseSeconds = this.#leaseSeconds(desired);
    const isFresh = clock.now() - this.#renewedAt < renewalMs(leaseSeconds);
    if (isFresh && this.#scope === "controller") return;
    const observed = await this.#observeFencing(signal);
    const scope = renewalScope(observed, desired, stalledMs, this.#options.timeouts);
    // slurmctld may start as soon as the state is in place, without waiting for the next renewal.
    if (scope === "nothing" || (scope === "lease" && isFresh)) return;
    // Read before the renewal, so that any later delay shortens the time that is granted.
    const requestedAtMs = driver.bootTimeMs();
    const now = clock.now();
    // The previous node-agent may have granted the Lease's whole duration. The fencer knows that deadline.
    this.#lastsUntilMs ??= Math.max(
      requestedAtMs + lease.leaseSeconds * 1000,
      observed.fencer?.deadlineMs ?? 0,
    );
    const durationSeconds = leaseDurationToWrite(leaseSeconds, requestedAtMs, this.#lastsUntilMs);
    await kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds: durationSeconds }, signal);
    this.#renewedAt = now;
    this.#scope = scope;
    if (scope === "lease") return;
    this.#ranIn = lease.epoch;
    if (await this.#grant(lease.epoch, requestedAtMs, leaseSeconds, signal)) this.#grantedAt = now;
  }

  /** Extends the Lease and the deadline to cover a restart of node-agent. */
  async extendForRestart(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    const { driver, clock, logger, timeouts } = this.#options;
    const desired = this.#desired;
    if (!desired || desired.lease.isReleaseWanted || this.#ranIn !== desired.lease.epoch) return;
    if (renewalScope(await this.#observeFencing(signal), desired, 0) !== "controller") return;
    if (!(await driver.staysUp(signal))) return;
    const requestedAtMs = driver.bootTimeMs();
    const leaseSeconds = restartLeaseSeconds(desired.leaseSeconds, timeouts);
    await kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds }, signal);
    await this.#grant(desired.lease.epoch, requestedAtMs, leaseSeconds, signal);
    logger.info("extended slurmctld's lease to cover the restart of node-agent", { seconds: leaseSeconds });
  }

  async #observeFencing(signal: AbortSignal): Promise<FencingObserved> {
    const { driver, state } = this.#options;
    const observed = await driver.observeFencing(signal);
    this.#fencer = observed.fencer;
    this.#renewals.notify();
    return { ...observed, state: state.observe() };
  }

  #leaseSeconds({ leaseSeconds }: DesiredController): number {
    return scaledLeaseSeconds(leaseSeconds, this.#options.timeouts);
  }

  /** Returns whether the fencer accepted the new deadline. */
  async #grant(
    epoch: number,
    requestedAtMs: number,
    leaseSeconds: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { driver, logger } = this.#options;
    this.#lastsUntilMs = Math.max(this.#lastsUntilMs ?? 0, requestedAtMs + leaseSeconds * 1000);
    const { refused } = await driver.extend(epoch, deadlineMs(requestedAtMs, leaseSeconds), signal);
    if (refused !== undefined) logger.warn("the fencer rejected the lease extension", { epoch, refused });
    return refused === undefined;
  }

  /** Extends slurmctld's deadline for as long as a majority of the replicas accepts no other leader. It needs no Kubernetes API. */
  async extendByMajority(signal: AbortSignal): Promise<void> {
    const { driver, state } = this.#options;
    const deadline = majorityDeadlineMs(state.observe(), this.#desired, this.#ranIn);
    if (deadline === undefined || this.#ranIn === undefined) return;
    // Repeating a deadline would restart a slurmctld that has just got SIGTERM.
    if (deadline <= Math.max(this.#heldDeadlineMs, driver.bootTimeMs())) return;
    this.#heldDeadlineMs = deadline;
    await driver.extend(this.#ranIn, deadline, signal);
  }

  async #execute(
    action: ControllerAction,
    kube: SlurmKube,
    state: SlurmState,
    signal: AbortSignal,
  ): Promise<void> {
    const { driver, clock, logger } = this.#options;
    switch (action.kind) {
      case "take-over":
        return state.lead(action.nomination);
      case "save-state":
        return state.save(this.#options.timeouts.signal(SAVE_MS, signal));
      case "release-state":
        return state.release();
      case "give-lease-back":
        return kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds: "release" }, signal);
      case "stop-controller":
        // The majority must not extend the deadline from here on.
        this.#ranIn = undefined;
        await driver.applyControllerAction(action, signal);
        return;
      default: {
        const rejection = await driver.applyControllerAction(action, signal);
        if (rejection !== undefined)
          logger.warn("slurmctld rejected the configuration", { refused: rejection });
      }
    }
  }

  /** The time without progress in this term. Restoring the files of thousands of jobs can take longer than any fixed timeout. */
  #stalledMs(desired: DesiredController | undefined): number {
    const { clock, state } = this.#options;
    const now = clock.now();
    const key = termOf(desired);
    if (this.#term?.key !== key) [this.#term, this.#least] = [{ key, since: now }, undefined];
    const left = workLeft(state.observe());
    if (left !== undefined && left < (this.#least?.left ?? Infinity)) this.#least = { left, since: now };
    return now - (this.#least ?? this.#term).since;
  }
}

function databaseProblems(desired: DesiredController | undefined): readonly string[] {
  return desired?.database && "trouble" in desired.database
    ? [`SLURM's database: ${desired.database.trouble}`]
    : [];
}

/** Distinguishes one term of a Lease from the next. */
function termOf(desired: DesiredController | undefined): string {
  return desired ? `${desired.lease.epoch} ${desired.lease.isReleaseWanted}` : "";
}
