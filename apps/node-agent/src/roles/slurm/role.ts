import type { SlurmNodeStatus } from "@cluster-os/api";
import { CHANGE_FIELD, describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Self } from "../role.ts";
import { ControllerRole, type ControllerMachine, type SlurmKube } from "./controller-role.ts";
import { jobGpusOf } from "./job-gpus.ts";
import { switchInMs } from "./keys.ts";
import { blocksNext, describeAction, planSlurm, type SlurmAction, type SlurmObserved } from "./plan.ts";
import { RegistrationWatch } from "./registration.ts";
import { isUp } from "./unit-state.ts";
import { isReportWhole, slurmReport, type ControllerView } from "./report.ts";
import type { NodeSight } from "./node-sight.ts";
import type { SlurmState } from "./state.ts";
import { NO_PART, wishOf, type ControllerWish, type SlurmSeen, type SlurmWish } from "./wish.ts";

/** This machine, as far as SLURM's roles touch it. */
export interface SlurmMachine extends ControllerMachine {
  observe(signal: AbortSignal): Promise<SlurmObserved>;
  act(action: SlurmAction, signal: AbortSignal): Promise<void>;
  /** Tells the device plugin for pods which GPUs are the jobs'. */
  publishGpus?(files: readonly string[] | undefined): Promise<void>;
  /** This node as SLURM sees it. */
  view(node: string, signal: AbortSignal): Promise<NodeSight>;
  /** Nobody on this machine begins to talk to slurmctld, wherever on `network`, until that is disposed of. */
  pauseMessages(network: string): Promise<AsyncDisposable>;
  /** Brings SLURM's drains to what is wished, and tells what slurmctld knows. */
  manage(wish: Pick<ControllerWish, "drains" | "config">, signal: AbortSignal): Promise<ControllerView>;
}

export interface SlurmRoleOptions {
  readonly machine: SlurmMachine;
  /** This machine's copy of the controller's state. */
  readonly state: SlurmState;
  readonly self: (signal: AbortSignal) => Promise<Self>;
  /** The roles that must prepare the node before slurmd starts. Default: none. */
  readonly waitingFor?: () => readonly string[];
  /** How many times slower than usual the machine is. */
  readonly patience: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** An instant that is as near as this is waited for. */
const SWITCH_MS = 1500;
/**
 * Nothing new is said from so long before munge changes its key, so that what was said is read, until so long after it: clocks differ, and a busy
 * machine is late (0.8 s were seen). Milliseconds; a connection is tried again after a second.
 */
const QUIET_MS = { before: 250, after: 750 };
/** SLURM answers for one node this often; a thousand nodes ask it. */
const VIEW_MS = 15_000;
/** And for all of them where it runs. */
const MANAGE_MS = 4000;
/** For so long after its start an agent that does not know everything of its machine again lets stand what it reported before. */
const SETTLE_MS = 20_000;
const UNKNOWN_VIEW = { states: ["UNKNOWN"], reason: "slurmctld does not know this node" };
/** Nobody says what state it is in. */
const SILENT_VIEW = { states: [], reason: "slurmctld has not responded for a minute" };
/** A controller that moves answers again within this time; until then its silence is no news. */
const SILENCE_MS = 60_000;
/** The machine is looked at this often though nothing changed in the API. */
const LOOK_MS = 3000;

/** Brings this machine to its part in SLURM, and vouches for the controller where it is this machine's. */
export class SlurmRole {
  readonly #options: SlurmRoleOptions;
  readonly #controller: ControllerRole;
  #wish: SlurmWish | undefined;
  #problems: readonly string[] = [];
  #known = "";
  /** At the last look, another key was to sign from an instant on. */
  #awaitsSwitch = false;
  #playedAt: Instant = Number.NEGATIVE_INFINITY;
  /** Undefined until there was a round, and while what is reported is older than the last one. */
  #lookedAt: Instant | undefined;
  #firstLookAt: Instant | undefined;
  #viewedAt: Instant = Number.NEGATIVE_INFINITY;
  #managedAt: Instant = Number.NEGATIVE_INFINITY;
  #view: SlurmNodeStatus["view"];
  readonly #registration: RegistrationWatch;
  /** Since when slurmctld does not answer, though slurmd runs. */
  #silentSince: Instant | undefined;
  #controllerView: ControllerView | undefined;
  #report: SlurmNodeStatus | undefined;

  constructor(options: SlurmRoleOptions) {
    this.#options = options;
    this.#controller = new ControllerRole(options);
    this.#registration = new RegistrationWatch(options.patience);
  }

  /** What is reported of this machine; undefined before it is known. */
  report(): SlurmNodeStatus | undefined {
    return this.#report;
  }

  /** While it is so, time counts: rounds should come quickly. */
  get isTakingOver(): boolean {
    return this.#controller.isTakingOver(this.#wish?.controller);
  }

  /** One round: look at the API and the machine, and do what is to be done. */
  async round(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    const { clock, self } = this.#options;
    const seen = kube.seen();
    if (!seen) return;
    const wallTimeMs = clock.wallTime();
    const waitingFor = this.#options.waitingFor?.() ?? [];
    const known = [versionsOf(seen), this.#controller.progress(this.#wish?.controller), ...waitingFor].join();
    const switchMs = this.#wish && switchInMs(this.#wish.keys, wallTimeMs);
    const isNear = switchMs !== undefined && switchMs < SWITCH_MS;
    const hasPassed = this.#awaitsSwitch && switchMs === undefined;
    // Until slurmctld has ended and all is saved, nothing in the API tells how far that is.
    const isLeaving = this.#controller.isLeaving(this.#wish?.controller);
    const isDue = isNear || hasPassed || isLeaving || clock.now() - this.#playedAt >= LOOK_MS;
    if (known === this.#known && !isDue) return;
    await using quiet = new AsyncDisposableStack();
    if (isNear) await this.#awaitSwitch(switchMs, quiet, signal);
    this.#playedAt = clock.now();
    const wish = wishOf(seen, await self(signal));
    // What the API does not say changes nothing here; the controller's deadline comes all the same.
    if (wish === undefined) return;
    this.#wish = wish === NO_PART ? undefined : wish;
    this.#awaitsSwitch =
      this.#wish !== undefined && switchInMs(this.#wish.keys, clock.wallTime()) !== undefined;
    const problems = await this.#playNode(waitingFor, signal);
    await quiet.disposeAsync();
    this.#problems = [...problems, ...(await this.#controller.play(kube, this.#wish, signal))];
    this.#known = known;
    this.#lookedAt ??= Number.NEGATIVE_INFINITY;
    await this.#publishGpus(seen);
  }

  async #publishGpus(seen: SlurmSeen): Promise<void> {
    await this.#options.machine.publishGpus?.(this.#wish ? jobGpusOf(seen, this.#wish.nodeName) : []);
  }

  /** Keeps this machine's copy of the controller's state. Call it often. */
  async keepState(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    await this.#controller.keepState(kube.seen(), await this.#options.self(signal));
  }

  /** Renews the controller's Lease and lets slurmctld run for so long, where this machine holds it. Call it often. */
  async vouch(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    const seen = kube.seen();
    const wish = seen && wishOf(seen, await this.#options.self(signal));
    // What the API does not say changes nothing here either: slurmctld goes on by what was heard last.
    if (wish === undefined) return;
    await this.#controller.vouch(kube, wish === NO_PART ? undefined : wish.controller, signal);
  }

  /** Call it when this process is asked to end, and nothing else runs here any more. */
  bridge(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    return this.#controller.bridge(kube, signal);
  }

  /** Lets slurmctld go on without the API, for as long as a majority of the copies is for it. Call it often. */
  goOn(signal: AbortSignal): Promise<void> {
    return this.#controller.goOn(signal);
  }

  /**
   * What it is like now, for the report. By itself, since SLURM may take its time to answer, or not answer at all: that is no news,
   * and holds nothing up.
   */
  async look(signal: AbortSignal): Promise<void> {
    const { machine, clock, self } = this.#options;
    const now = clock.now();
    if (this.#lookedAt === undefined || now - this.#lookedAt < LOOK_MS) return;
    this.#lookedAt = now;
    this.#firstLookAt ??= now;
    const observed = await machine.observe(signal);
    const controller = await this.#controller.observe(signal);
    const wish = this.#wish;
    const isActive = wish !== undefined && observed.units["slurmd.service"] === "active";
    if (!isActive) {
      this.#registration.stopped();
      [this.#silentSince, this.#view] = [undefined, undefined];
    } else if (now - this.#viewedAt >= this.#viewMs) {
      this.#viewedAt = now;
      const sight = await machine.view((await self(signal)).name, signal);
      this.#registration.note(sight, wish.controllerEpoch, now);
      this.#note(sight, now);
    }
    if (!wish?.controller || controller.fencer?.state !== "running") this.#controllerView = undefined;
    else if (now - this.#managedAt >= MANAGE_MS) await this.#manage(wish.controller, signal);
    const seen = {
      machine: observed,
      controller,
      wish,
      problems: this.#problems,
      ...(this.#view && { view: this.#view }),
      controllerView: this.#controllerView,
    };
    const isSettling = this.#report === undefined && now - this.#firstLookAt < SETTLE_MS;
    if (!isSettling || isReportWhole(seen)) this.#report = slurmReport(seen);
  }

  /**
   * Until another key signs: on the instant and not a look later. munge knows one key, so that what was signed before it and is read after
   * it is refused, and SLURM does not say it again: of a job whose end is not believed it says for ever that it runs. Whoever connects
   * signs once the connection stands, so for a moment nobody does.
   */
  async #awaitSwitch(switchMs: number, quiet: AsyncDisposableStack, signal: AbortSignal): Promise<void> {
    const { machine, self, clock, logger } = this.#options;
    const switchAt = clock.now() + switchMs + 1;
    const restMs = (): number => Math.max(0, switchAt - clock.now());
    const { meshNetwork } = await self(signal);
    if (this.#wish?.auth === "munge" && meshNetwork !== undefined) {
      await delay(Math.max(0, restMs() - QUIET_MS.before), signal);
      try {
        quiet.use(await machine.pauseMessages(meshNetwork));
        quiet.defer(() => delay(QUIET_MS.after));
      } catch (error) {
        logger.warn("cannot pause SLURM traffic for the key switch; messages may be lost", {
          error: describeError(error),
        });
      }
    }
    await delay(restMs(), signal);
  }

  #note(sight: NodeSight, now: Instant): void {
    this.#silentSince = sight === "silence" ? (this.#silentSince ?? now) : undefined;
    const isSilentLong =
      this.#silentSince !== undefined && now - this.#silentSince >= SILENCE_MS * this.#options.patience;
    if (sight === "silence") this.#view = isSilentLong ? SILENT_VIEW : undefined;
    else this.#view = sight === "unknown" ? UNKNOWN_VIEW : sight;
  }

  get #viewMs(): number {
    const isKnown =
      this.#view !== undefined && !this.#registration.isForgotten && this.#silentSince === undefined;
    return isKnown ? VIEW_MS : LOOK_MS;
  }

  async #manage(wish: ControllerWish, signal: AbortSignal): Promise<void> {
    const { machine, clock, logger } = this.#options;
    this.#managedAt = clock.now();
    try {
      this.#controllerView = await machine.manage(wish, signal);
    } catch (error) {
      signal.throwIfAborted();
      logger.warn("slurmctld is not responding", { error: describeError(error) });
      // An outdated job usage would let the operator remove an environment that a new job needs.
      const last = this.#controllerView;
      this.#controllerView = last && { jobs: last.jobs, nodes: last.nodes, drains: last.drains };
    }
  }

  async #playNode(waitingFor: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const { machine, clock, logger } = this.#options;
    const now = clock.now();
    const registration = this.#registration.due(now);
    const observed = { ...(await machine.observe(signal)), registration, waitingFor };
    const { actions, problems } = planSlurm(observed, this.#wish, clock.wallTime());
    this.#registration.observeSlurmd(isUp(observed.units["slurmd.service"]));
    if (registration) this.#registration.begun(registration, now);
    if (actions.some(({ kind }) => kind === "write-environment")) this.#registration.reconfigured();
    const failures: string[] = [];
    for (const action of actions) {
      logger.info("applying a SLURM change", { [CHANGE_FIELD]: "slurm", ...describeAction(action) });
      try {
        await machine.act(action, signal);
      } catch (error) {
        signal.throwIfAborted();
        failures.push(describeError(error));
        logger.warn("cannot apply a SLURM change", { error: describeError(error) });
        if (blocksNext(action)) break;
      }
    }
    return [...problems, ...failures];
  }
}

/** Tells whether anything changed in the API: versions, and never what is in the objects. */
function versionsOf(seen: SlurmSeen): string {
  const versionOf = (object: unknown): string =>
    (object as { metadata?: { resourceVersion?: string } } | undefined)?.metadata?.resourceVersion ?? "";
  // Renewals of the Lease are ours, and every few seconds.
  const { holderIdentity = "", leaseTransitions = 0 } =
    (seen.lease as { spec?: { holderIdentity?: string; leaseTransitions?: number } } | undefined)?.spec ?? {};
  const release = JSON.stringify(
    (seen.lease as { metadata?: { annotations?: unknown } } | undefined)?.metadata?.annotations ?? {},
  );
  return [
    versionOf(seen.cluster),
    versionOf(seen.config),
    versionOf(seen.keys),
    versionOf(seen.databaseLogin),
    holderIdentity,
    leaseTransitions,
    release,
  ].join();
}
