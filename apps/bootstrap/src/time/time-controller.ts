import type { NodeId } from "@cluster-os/identity";
import { describeError, type Instant, type Logger } from "@cluster-os/std";
import {
  mayServeTime,
  planTime,
  renderConfig,
  renderSources,
  servesTime,
  type TimeAction,
  type TimeObserved,
  type TimeWish,
} from "@cluster-os/time";
import type { View } from "../view.ts";

/** chrony, as far as bootstrap drives it. */
export interface Chrony {
  observe(): Promise<TimeObserved>;
  /** Time servers that DHCP offers. */
  offered(): Promise<readonly string[]>;
  /** The public pool to use where no source is configured or offered. */
  fallbackPool?(): Promise<string | undefined>;
  /** Ensures that the next boot does not start earlier than now. */
  saveClock?(): Promise<void>;
  act(action: TimeAction, signal: AbortSignal): Promise<void>;
}

export interface TimeControllerOptions {
  readonly chrony: Chrony;
  readonly self: NodeId;
  readonly view: Pick<View, "selfAddress" | "addressPlan" | "isServer" | "otherServers"> &
    Partial<Pick<View, "isLoaded">>;
  /** With this, a server takes the other servers' time before it serves its own. */
  readonly clocks?: {
    /** How far this clock is ahead of each server that answers, in milliseconds. */
    readonly offsetsMs: () => readonly number[];
    readonly now: () => Instant;
  };
  /** From the given file; instead of what DHCP offers. */
  readonly given: readonly string[] | undefined;
  readonly logger: Logger;
}

/** Keeps chrony following what this machine is to follow: outside sources, and the cluster's servers over the mesh. */
export class TimeController {
  readonly #options: TimeControllerOptions;
  #catchingUpSince: Instant | undefined;

  constructor(options: TimeControllerOptions) {
    this.#options = options;
  }

  /** Whether this server only follows the others so far. The next round should come soon. */
  get isCatchingUp(): boolean {
    return this.#catchingUpSince !== undefined;
  }

  async round(signal: AbortSignal): Promise<void> {
    const { chrony, view, logger } = this.#options;
    await chrony.saveClock?.().catch((error: unknown) => {
      logger.warn("could not save the time for the next boot", { reason: describeError(error) });
    });
    // Until its state is read, a server looks like a new node and would stop serving time.
    if (view.isLoaded === false) return;
    const observed = await chrony.observe();
    const actions = planTime(observed, await this.#desired(observed));
    for (const action of actions) await chrony.act(action, signal);
    if (actions.length > 0) logger.info("time service changed", { actions: actions.map(({ kind }) => kind) });
  }

  async #desired(observed: TimeObserved): Promise<TimeWish | undefined> {
    const { chrony, given, view, self } = this.#options;
    const outside = given ?? (await chrony.offered());
    const { selfAddress: address, addressPlan } = view;
    const isMember = address !== undefined && addressPlan !== undefined;
    const isServer = isMember && view.isServer(self);
    // Workers leave the pool to the servers, so that they always have the cluster's time.
    const usesPool = given === undefined && outside.length === 0 && (isServer || !isMember);
    const pool = usesPool ? await chrony.fallbackPool?.() : undefined;
    // Alone and without outside sources there is nothing to follow.
    if (!isMember && outside.length === 0 && pool === undefined) return undefined;
    const servers = view.otherServers(self);
    const serves = isServer && this.#mayServe(observed, servers.length);
    if (serves || !isServer) this.#catchingUpSince = undefined;
    return {
      config: renderConfig(isMember ? { address, network: addressPlan.mesh, isServer: serves } : undefined),
      sources: renderSources({ outside, pool, servers }),
    };
  }

  #mayServe({ isRunning, config = "" }: TimeObserved, otherServers: number): boolean {
    const { clocks } = this.#options;
    if (!clocks || (isRunning && servesTime(config))) return true;
    this.#catchingUpSince ??= clocks.now();
    const waitedMs = clocks.now() - this.#catchingUpSince;
    return mayServeTime({ otherServers, offsetsMs: clocks.offsetsMs(), waitedMs });
  }
}
