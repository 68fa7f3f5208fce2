import { isDeepStrictEqual } from "node:util";
import type { SlurmNodeStatus } from "@cluster-os/api";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS, type LoopSpec } from "@cluster-os/reconcile/drivers";
import { CHANGE_FIELD, describeError, type Instant } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { throttled } from "../../throttled.ts";
import type { RoleContext } from "../role.ts";
import { CachedConfigWatch, isOutdated } from "./cached-config.ts";
import { ControllerRole, type ControllerDriver, type Outcome } from "./controller-role.ts";
import { desiredSlurm, NOT_A_MEMBER, type DesiredSlurm } from "./desired.ts";
import { jobGpusOf } from "./job-gpus.ts";
import { switchInMs } from "./keys.ts";
import { inputsOf, type SlurmKube, type SlurmObjects } from "./objects.ts";
import { blocksNext, describeAction, planSlurm, type SlurmAction, type SlurmObserved } from "./plan.ts";
import { RegistrationWatch } from "./registration.ts";
import { phaseOf, stateProblems, type SlurmState } from "./state.ts";
import { activityOf, SlurmStatus, STATUS_MS, type SlurmQueries } from "./status.ts";
import { isUp } from "./unit-state.ts";

/** The events on the node that concern SLURM. */
export interface SlurmEvents {
  /** A unit or a file that the role maintains has changed. */
  readonly host: Trigger;
  /** A job has started or ended on this node, or slurmd has restarted. */
  readonly slurmd: Trigger;
  /** The local slurmctld has saved or logged something, or the software environments have changed. */
  readonly slurmctld: Trigger;
}

/** What the role reads and changes on the node. */
export interface SlurmDriver extends ControllerDriver, SlurmQueries {
  readonly events?: SlurmEvents;
  observe(signal: AbortSignal): Promise<SlurmObserved>;
  /** Drops the cached observations whose changes cause no event. */
  invalidate?(): void;
  execute(action: SlurmAction, signal: AbortSignal): Promise<void>;
  /** Publishes the jobs' GPUs to the device plugin for pods. */
  publishGpus?(files: readonly string[] | undefined): Promise<void>;
  /** Stores the epoch that {@link observe} returns as `registeredEpoch`, until the next boot. */
  storeRegisteredEpoch?(epoch: number): Promise<void>;
  /** Blocks new connections to slurmctld on `network` until the result is disposed of. */
  pauseMessages(network: string): Promise<AsyncDisposable>;
}

export interface SlurmRoleOptions extends Pick<
  RoleContext,
  "self" | "selfChanged" | "notReadyForJobs" | "readinessChanged" | "timeouts" | "clock" | "logger"
> {
  readonly kube: SlurmKube;
  readonly driver: SlurmDriver;
  /** The local replica of the controller's state. */
  readonly state: SlurmState;
}

/** The period of fencing, of a release, and of retries after an error. */
const FENCING_MS = 500;
const TAKEOVER_MS = 100;
/** The pause after a change or a failed action. It also limits how fast a unit that keeps exiting is started again. */
const RECHECK_MS = 3000;
/** A pass that starts this close to a key switch waits for it. */
const SWITCH_MS = 1500;
/**
 * New connections are paused from this long before munge's key switch, so that pending messages are read, until this long after it,
 * because clocks differ and a busy node is late (0.8 s was measured). A client retries after a second.
 */
const PAUSE_MS = { before: 250, after: 750 };

type Desired = ReturnType<typeof desiredSlurm>;

/** Applies the desired state of SLURM to this node, and extends slurmctld's deadline while the node holds the Lease. */
export class SlurmRole {
  readonly #options: SlurmRoleOptions;
  readonly #controller: ControllerRole;
  readonly #registration: RegistrationWatch;
  readonly #cachedConfig: CachedConfigWatch;
  readonly #status: SlurmStatus;
  readonly #reconciled = new Notifier();
  readonly #updated = new Notifier();
  /** Fires when {@link report} may have changed. */
  readonly reportChanged: Trigger = this.#updated.trigger;
  #computed: { readonly inputs: unknown; readonly desired: Desired } | undefined;
  /** What the last pass applied. */
  #desired: DesiredSlurm | undefined;
  /** Undefined until a pass has applied a desired state. */
  #problems: readonly string[] | undefined;
  #resyncAt: Instant = -Infinity;
  #updatedAt: Instant = -Infinity;

  constructor(options: SlurmRoleOptions) {
    this.#options = options;
    this.#controller = new ControllerRole(options);
    this.#registration = new RegistrationWatch(options.timeouts);
    this.#cachedConfig = new CachedConfigWatch(options.timeouts);
    this.#status = new SlurmStatus({ ...options, registration: this.#registration });
  }

  /** Undefined until it is known. */
  report(): SlurmNodeStatus | undefined {
    return this.#status.report;
  }

  /** The loops are independent, so that a slow action or query never delays fencing. Each pass returns its next period. */
  loops(): readonly LoopSpec[] {
    const { kube, driver, state, selfChanged, readinessChanged } = this.#options;
    const { host = anyOf(), slurmd = anyOf(), slurmctld = anyOf() } = driver.events ?? {};
    const { holderChanged, slurmctldChanged } = this.#controller;
    const desiredChanged = anyOf(
      distinct(kube.changed, () => inputsOf(kube.seen())),
      selfChanged,
    );
    const problemsChanged = distinct(state.changed, () =>
      stateProblems(state.observe(), this.#desired?.controller?.lease),
    );
    const loop = (name: string, round: LoopSpec["round"], ...triggers: readonly Trigger[]): LoopSpec => ({
      name,
      everyMs: FENCING_MS,
      round,
      triggers,
    });
    return [
      loop(
        "slurm",
        (signal) => this.reconcile(signal),
        desiredChanged,
        readinessChanged,
        distinct(state.changed, () => phaseOf(state.observe())),
        distinct(this.#updated.trigger, () => this.#registration.isPending && this.#updatedAt),
        throttled(anyOf(host, slurmctldChanged, problemsChanged), RECHECK_MS),
      ),
      loop("slurm controller", (signal) => this.renew(signal), desiredChanged),
      loop("slurm majority", (signal) => this.extendByMajority(signal), holderChanged),
      loop("slurm state", (signal) => this.maintainReplica(signal), desiredChanged),
      loop(
        "slurm report",
        (signal) => this.updateStatus(signal),
        this.#reconciled.trigger,
        slurmctldChanged,
        distinct(kube.changed, () => activityOf(kube.seen())),
        throttled(
          anyOf(
            state.changed,
            noting(slurmd, () => this.#status.nodeChanged()),
            noting(slurmctld, () => this.#status.controllerChanged()),
          ),
          1000,
        ),
      ),
    ];
  }

  /** Reconciles keys, names, files, units and the controller. */
  async reconcile(signal: AbortSignal): Promise<number> {
    const { kube, driver, clock, timeouts } = this.#options;
    await using pause = new AsyncDisposableStack();
    const untilSwitchMs = this.#switchInMs;
    if (untilSwitchMs < SWITCH_MS) await this.#awaitSwitch(untilSwitchMs, pause, signal);
    const objects = kube.seen();
    const desired = await this.#compute(objects, signal);
    // Incomplete objects change nothing here. The fencer enforces the controller's deadline regardless.
    if (!objects || objects.areLoginsPending === true || desired === undefined) return RESYNC_MS;
    this.#desired = desired === NOT_A_MEMBER ? undefined : desired;
    const now = clock.now();
    // Triggered passes do not postpone the resynchronization. Timers are not exact.
    if (now >= this.#resyncAt - FENCING_MS) {
      this.#resyncAt = now + RESYNC_MS;
      driver.invalidate?.();
    }
    // The switch is an instant of the wall clock, which may be stepped.
    const switchMs = this.#switchInMs;
    const beforeSwitchMs =
      switchMs === Infinity ? Infinity : Math.min(RECHECK_MS, switchMs - SWITCH_MS + FENCING_MS);
    const node = await this.#reconcileNode(signal);
    await pause.disposeAsync();
    const controller = await this.#controller.reconcile(kube, this.#desired, signal);
    this.#problems = [...node.problems, ...controller.problems];
    this.#reconciled.notify();
    await driver.publishGpus?.(this.#desired ? jobGpusOf(objects, this.#desired.nodeName) : []);
    const isSettled = node.isSettled && controller.isSettled && !this.#registration.isPending;
    const periodMs = this.#controller.isLeaving(this.#desired?.controller)
      ? FENCING_MS
      : isSettled
        ? this.#resyncAt - now
        : timeouts.ms(RECHECK_MS);
    return Math.max(0, Math.min(periodMs, beforeSwitchMs));
  }

  /** Maintains the local replica of the controller's state. */
  async maintainReplica(signal: AbortSignal): Promise<number> {
    const { kube, self } = this.#options;
    const node = await self(signal);
    return (await this.#controller.maintainReplica(kube.seen(), node)) ? TAKEOVER_MS : RESYNC_MS;
  }

  /** Renews the controller's Lease and extends slurmctld's deadline, if this node holds the Lease. */
  async renew(signal: AbortSignal): Promise<number> {
    const { kube } = this.#options;
    const desired = await this.#compute(kube.seen(), signal);
    // With incomplete objects, the majority keeps extending the deadline under the last known state.
    if (desired === undefined) return RESYNC_MS;
    const controller = desired === NOT_A_MEMBER ? undefined : desired.controller;
    await this.#controller.renew(kube, controller, signal);
    if (!controller) return RESYNC_MS;
    return this.#controller.isTakingOver(controller) ? TAKEOVER_MS : this.#fencingMs;
  }

  /** Extends slurmctld's deadline through a majority of the replicas, which needs no API. */
  async extendByMajority(signal: AbortSignal): Promise<number> {
    await this.#controller.extendByMajority(signal);
    return this.#controller.isHolder ? this.#fencingMs : RESYNC_MS;
  }

  /** Keeps slurmctld running while node-agent restarts. Call it after the loops have ended. */
  extendForRestart(signal: AbortSignal): Promise<void> {
    return this.#controller.extendForRestart(this.#options.kube, signal);
  }

  /** Updates {@link report}. */
  async updateStatus(signal: AbortSignal): Promise<number> {
    const { kube, driver, clock } = this.#options;
    const now = clock.now();
    if (this.#problems === undefined) return RESYNC_MS;
    if (now < this.#updatedAt + STATUS_MS) return this.#updatedAt + STATUS_MS - now;
    this.#updatedAt = now;
    const dueAt = await this.#status.update(
      {
        node: await driver.observe(signal),
        controller: await this.#controller.observe(signal),
        objects: kube.seen(),
        desired: this.#desired,
        problems: this.#problems,
      },
      signal,
    );
    this.#updated.notify();
    return Math.min(RESYNC_MS, dueAt - now);
  }

  /** Computes the desired state only when its inputs have changed, so that the fencing passes parse nothing. */
  async #compute(objects: SlurmObjects | undefined, signal: AbortSignal): Promise<Desired> {
    if (!objects) return undefined;
    const self = await this.#options.self(signal);
    const inputs = [inputsOf(objects), self];
    if (!this.#computed || !isDeepStrictEqual(inputs, this.#computed.inputs))
      this.#computed = { inputs, desired: desiredSlurm(objects, self) };
    return this.#computed.desired;
  }

  /** A majority extends the deadline by a few seconds at any `timeoutScale`, so the period is scaled only while the Lease covers it. */
  get #fencingMs(): number {
    return this.#controller.hasTimeToSpare ? this.#options.timeouts.ms(FENCING_MS) : FENCING_MS;
  }

  /** Infinity if no key switch is scheduled. */
  get #switchInMs(): number {
    return (this.#desired && switchInMs(this.#desired.keys, this.#options.clock.wallTime())) ?? Infinity;
  }

  /**
   * Waits until the exact time of the key switch. munge holds only one key, so a message that is signed before the switch and read
   * after it is rejected. SLURM does not resend it: if a job's completion message is rejected, the job stays RUNNING forever.
   * Clients sign only after they have connected, so new connections are paused briefly around the switch.
   */
  async #awaitSwitch(switchMs: number, pause: AsyncDisposableStack, signal: AbortSignal): Promise<void> {
    const { driver, self, clock, logger } = this.#options;
    const switchAt = clock.now() + switchMs + 1;
    const remainingMs = (): number => Math.max(0, switchAt - clock.now());
    const { meshNetwork } = await self(signal);
    if (this.#desired?.auth === "munge" && meshNetwork !== undefined) {
      await delay(Math.max(0, remainingMs() - PAUSE_MS.before), signal);
      try {
        pause.use(await driver.pauseMessages(meshNetwork));
        pause.defer(() => delay(PAUSE_MS.after));
      } catch (error) {
        logger.warn("cannot pause SLURM traffic for the key switch; messages may be lost", {
          error: describeError(error),
        });
      }
    }
    await delay(remainingMs(), signal);
  }

  async #reconcileNode(signal: AbortSignal): Promise<Outcome> {
    const { kube, driver, notReadyForJobs, clock, logger } = this.#options;
    const now = clock.now();
    const node = await driver.observe(signal);
    const config = {
      isOutdated: isOutdated(node.cachedConfig ?? {}, kube.seen()),
      hasController: this.#status.hasResponse,
    };
    const registration = this.#cachedConfig.isRestartDue(config, now)
      ? "restart-unit"
      : this.#registration.due(now);
    const observed = { ...node, registration, waitingFor: notReadyForJobs() };
    const { actions, problems } = planSlurm(observed, this.#desired, clock.wallTime());
    this.#registration.observeSlurmd(isUp(observed.units["slurmd.service"]), node.registeredEpoch);
    if (registration) this.#registration.markStarted(registration, now);
    if (actions.some(({ kind }) => kind === "write-environment")) this.#registration.reconfigured();
    const failures: string[] = [];
    for (const action of actions) {
      logger.info("applying a SLURM change", { [CHANGE_FIELD]: "slurm", ...describeAction(action) });
      try {
        await driver.execute(action, signal);
      } catch (error) {
        signal.throwIfAborted();
        failures.push(describeError(error));
        logger.warn("cannot apply a SLURM change", { error: describeError(error) });
        if (blocksNext(action)) break;
      }
    }
    if (actions.length > 0) this.#status.nodeChanged();
    const { registeredEpoch } = this.#registration;
    if (registeredEpoch !== undefined && registeredEpoch !== node.registeredEpoch)
      await driver
        .storeRegisteredEpoch?.(registeredEpoch)
        .catch((error: unknown) =>
          logger.warn("cannot store slurmd's registration", { error: describeError(error) }),
        );
    return { problems: [...problems, ...failures], isSettled: actions.length === 0 };
  }
}

/** Calls `note` before each event of `source`. */
function noting(source: Trigger, note: () => void): Trigger {
  return (fire) =>
    source(() => {
      note();
      fire();
    });
}
