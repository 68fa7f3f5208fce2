import { readSlurmLease } from "@cluster-os/api";
import type { FencerStatus } from "@cluster-os/fencer";
import { CHANGE_FIELD, describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import type { ConfigAction } from "./configuration.ts";
import { planController, type ControllerAction, type ControllerObserved } from "./controller.ts";
import type { DatabaseAction } from "./database.ts";
import { planState, standingIn, stateProblems, workLeft, type SlurmState } from "./state.ts";
import {
  deadlineMs,
  heldDeadlineMs,
  lastingSeconds,
  renewalMs,
  RETURN_SECONDS,
  vouching,
  type Vouching,
} from "./vouching.ts";
import type { Self } from "../role.ts";
import type { ControllerWish, SlurmSeen, SlurmWish } from "./wish.ts";

/** This machine, as far as SLURM's controller touches it. */
export interface ControllerMachine {
  observeController(signal: AbortSignal): Promise<Omit<ControllerObserved, "state">>;
  /** Resolves with slurmctld's own words where it would not take a configuration. */
  actController(action: MachineAction, signal: AbortSignal): Promise<string | undefined>;
  extend(epoch: number, deadlineMs: number, signal: AbortSignal): Promise<FencerStatus>;
  /** Whether the machine itself goes on when this process is asked to end; false too where nobody says so. */
  staysUp(signal: AbortSignal): Promise<boolean>;
  /** Milliseconds since boot, suspended time included. */
  bootTimeMs(): number;
}

export type MachineAction = Extract<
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

export interface Renewal {
  /** Only for people to read. */
  readonly wallTimeMs: number;
  /** How long the Lease lasts from now on; "given back": nobody holds it any more. */
  readonly leaseSeconds: number | "given back";
}

/** SLURM's part of the Kubernetes API. */
export interface SlurmKube {
  /** What the API has; undefined until all of it was seen. */
  seen(): SlurmSeen | undefined;
  /** Renews the controller's Lease in the version that was seen. Fails if somebody else wrote. */
  renewController(renewal: Renewal, signal: AbortSignal): Promise<void>;
}

export interface ControllerRoleOptions {
  readonly machine: ControllerMachine;
  readonly state: SlurmState;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A majority that does not answer for so long is asked again in another round. */
const SAVE_MS = 10_000;
/** What has not come to an end by then waits for something else. */
const QUICK_MS = 15_000;

/** Runs slurmctld where the Lease says so, on the newest saved state; keeps this machine's copy of that, whoever runs it. */
export class ControllerRole {
  readonly #options: ControllerRoleOptions;
  #renewedAt: Instant = Number.NEGATIVE_INFINITY;
  #vouched: Vouching = "nothing";
  /** The epoch in which slurmctld was last vouched for. */
  #ranIn: number | undefined;
  /** The Lease lasts until then at least, in milliseconds since boot: somebody may have let slurmctld run as long. */
  #lastsUntilMs: number | undefined;
  /** Until when a majority last let it run. */
  #heldDeadlineMs = 0;
  /** What the API was last heard to want of this machine. */
  #wish: ControllerWish | undefined;
  /** What the Lease wants of this machine, and since when. */
  #term: { readonly words: string; readonly since: Instant } | undefined;
  /** The least that was ever left to do in this term, and since when. */
  #least: { readonly left: number; readonly since: Instant } | undefined;

  constructor(options: ControllerRoleOptions) {
    this.#options = options;
  }

  /** Each step towards a running slurmctld waits for a look at what came of the last one; nobody can submit a job meanwhile. */
  isTakingOver(wish: ControllerWish | undefined): boolean {
    if (!wish || wish.lease.isReleaseWanted || this.#ranIn === wish.lease.epoch) return false;
    const isSeen = this.#term?.words === termOf(wish);
    return !isSeen || this.#options.clock.now() - (this.#term?.since ?? 0) < QUICK_MS;
  }

  /** slurmctld ends here, and another machine waits until all is saved. */
  isLeaving(wish: ControllerWish | undefined): boolean {
    const state = this.#options.state.observe();
    const isHeldTo = state.kind === "open" && state.status.heldUntil !== undefined;
    return wish ? wish.lease.isReleaseWanted : isHeldTo;
  }

  async observe(signal: AbortSignal): Promise<ControllerObserved> {
    const { machine, state } = this.#options;
    return { ...(await machine.observeController(signal)), state: state.observe() };
  }

  /** Changes whenever there is something to do for the one that is wished for here, though the API says the same. */
  progress(wish: ControllerWish | undefined): string {
    return wish ? standingIn(wish.lease.epoch, this.#options.state.observe()) : "";
  }

  /** Keeps this machine's copy as the Lease has it. Call it often. */
  async keepState(seen: SlurmSeen | undefined, self: Self): Promise<void> {
    const { state, logger } = this.#options;
    const action = planState(state.observe(), readSlurmLease(seen?.lease), self.name);
    switch (action?.kind) {
      case undefined:
        return;
      case "open":
        if (self.address !== undefined) await state.open({ name: self.name, address: self.address });
        return;
      case "wish-replicas":
        logger.info("changing the replica set of the controller's state", { replicas: action.replicas });
        return state.wishReplicas(action.replicas);
      default:
        action satisfies never;
    }
  }

  /** Does what is to be done; returns what stands in the way. */
  async play(kube: SlurmKube, wish: SlurmWish | undefined, signal: AbortSignal): Promise<readonly string[]> {
    const { state, logger } = this.#options;
    const lease = wish?.controller?.lease;
    const observed = await this.observe(signal);
    const problems = [...stateProblems(observed.state, lease), ...databaseProblems(wish?.controller)];
    for (const action of planController(observed, wish?.controller)) {
      const why = "why" in action ? { why: action.why } : {};
      logger.info("applying a change to the SLURM controller", {
        [CHANGE_FIELD]: "slurm",
        action: action.kind,
        epoch: lease?.epoch ?? 0,
        ...why,
      });
      try {
        await this.#act(action, kube, state, signal);
      } catch (error) {
        signal.throwIfAborted();
        logger.warn("cannot apply a change to the SLURM controller", { error: describeError(error) });
        return [...problems, `controller: ${describeError(error)}`];
      }
    }
    return problems;
  }

  /** Renews the controller's Lease and lets slurmctld run for so long, where this machine may. Call it often. */
  async vouch(kube: SlurmKube, wish: ControllerWish | undefined, signal: AbortSignal): Promise<void> {
    const { machine, clock } = this.#options;
    const sinceMs = this.#sinceMs(wish);
    this.#wish = wish;
    if (!wish) return;
    const { leaseSeconds, lease } = wish;
    const isFresh = clock.now() - this.#renewedAt < renewalMs(leaseSeconds);
    if (isFresh && this.#vouched === "controller") return;
    const observed = await this.observe(signal);
    const answer = vouching(observed, wish, sinceMs);
    // slurmctld may begin as soon as the state is in place, and not a renewal later.
    if (answer === "nothing" || (answer === "lease" && isFresh)) return;
    // Before the Lease is renewed: whatever holds this process up afterwards shortens what it may grant.
    const askedAtMs = machine.bootTimeMs();
    const now = clock.now();
    // Whoever vouched before this process began did so for as long as the Lease lasts, and the fencer knows.
    this.#lastsUntilMs ??= Math.max(askedAtMs + lease.leaseSeconds * 1000, observed.fencer?.deadlineMs ?? 0);
    const lasting = lastingSeconds(leaseSeconds, askedAtMs, this.#lastsUntilMs);
    await kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds: lasting }, signal);
    this.#renewedAt = now;
    this.#vouched = answer;
    if (answer === "lease") return;
    this.#ranIn = lease.epoch;
    await this.#grant(lease.epoch, askedAtMs, leaseSeconds, signal);
  }

  /** This process ends, and another one takes its place soon: slurmctld goes on until that vouches for it, and nobody else is named before. */
  async bridge(kube: SlurmKube, signal: AbortSignal): Promise<void> {
    const { machine, clock, logger } = this.#options;
    const wish = this.#wish;
    if (!wish || wish.lease.isReleaseWanted || this.#ranIn !== wish.lease.epoch) return;
    if (vouching(await this.observe(signal), wish, 0) !== "controller") return;
    if (!(await machine.staysUp(signal))) return;
    const askedAtMs = machine.bootTimeMs();
    const leaseSeconds = Math.max(RETURN_SECONDS, wish.leaseSeconds);
    await kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds }, signal);
    await this.#grant(wish.lease.epoch, askedAtMs, leaseSeconds, signal);
    logger.info("extended slurmctld's lease to cover the restart of node-agent", { seconds: leaseSeconds });
  }

  async #grant(epoch: number, askedAtMs: number, leaseSeconds: number, signal: AbortSignal): Promise<void> {
    const { machine, logger } = this.#options;
    this.#lastsUntilMs = Math.max(this.#lastsUntilMs ?? 0, askedAtMs + leaseSeconds * 1000);
    const { refused } = await machine.extend(epoch, deadlineMs(askedAtMs, leaseSeconds), signal);
    if (refused !== undefined) logger.warn("the fencer rejected the lease extension", { epoch, refused });
  }

  /**
   * Lets slurmctld go on for as long as a majority of the copies holds to this machine: the Kubernetes API may be away meanwhile. Asks
   * nobody. Call it often.
   */
  async goOn(signal: AbortSignal): Promise<void> {
    const { machine, state } = this.#options;
    const deadline = heldDeadlineMs(state.observe(), this.#wish, this.#ranIn);
    if (deadline === undefined || this.#ranIn === undefined) return;
    // The same again would start a slurmctld anew that was just asked to end.
    if (deadline <= Math.max(this.#heldDeadlineMs, machine.bootTimeMs())) return;
    this.#heldDeadlineMs = deadline;
    await machine.extend(this.#ranIn, deadline, signal);
  }

  async #act(
    action: ControllerAction,
    kube: SlurmKube,
    state: SlurmState,
    signal: AbortSignal,
  ): Promise<void> {
    const { machine, clock, logger } = this.#options;
    switch (action.kind) {
      case "take-over":
        return state.lead(action.nomination);
      case "save-state":
        return state.save(AbortSignal.any([signal, AbortSignal.timeout(SAVE_MS)]));
      case "release-state":
        return state.release();
      case "give-lease-back":
        return kube.renewController({ wallTimeMs: clock.wallTime(), leaseSeconds: "given back" }, signal);
      case "stop-controller":
        // Nobody lets it go on from here.
        this.#ranIn = undefined;
        await machine.actController(action, signal);
        return;
      default: {
        const refused = await machine.actController(action, signal);
        if (refused !== undefined) logger.warn("slurmctld rejected the configuration", { refused });
      }
    }
  }

  /**
   * For how long the Lease has wanted the same of this machine, and it has not got on: with the files of thousands of jobs taking over may
   * take longer than anybody waits for a machine that does nothing.
   */
  #sinceMs(wish: ControllerWish | undefined): number {
    const { clock, state } = this.#options;
    const now = clock.now();
    const words = termOf(wish);
    if (this.#term?.words !== words) [this.#term, this.#least] = [{ words, since: now }, undefined];
    const left = workLeft(state.observe());
    if (left !== undefined && left < (this.#least?.left ?? Infinity)) this.#least = { left, since: now };
    return now - (this.#least ?? this.#term).since;
  }
}

function databaseProblems(wish: ControllerWish | undefined): readonly string[] {
  return wish?.database && "trouble" in wish.database ? [`SLURM's database: ${wish.database.trouble}`] : [];
}

/** What tells one term of a Lease from the next. */
function termOf(wish: ControllerWish | undefined): string {
  return wish ? `${wish.lease.epoch} ${wish.lease.isReleaseWanted}` : "";
}
