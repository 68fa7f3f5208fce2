import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "@cluster-os/identity";
import { describeError, type Instant, type Logger } from "@cluster-os/std";
import {
  describeOffset,
  LARGEST_SKEW_MS,
  mayServeTime,
  planTime,
  renderConfig,
  renderSources,
  servesTime,
  type TimeAction,
  type TimeObserved,
  type DesiredChronyConfig,
} from "@cluster-os/time";
import type { View } from "../view.ts";
import { PoolGuard, type PoolAccess } from "./pool-guard.ts";

/** The chrony operations that bootstrap uses. */
export interface Chrony extends PoolAccess {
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
    /** How far this clock is ahead of each server that responds, in milliseconds. */
    readonly offsetsMs: () => readonly number[];
    readonly now: () => Instant;
  };
  /** The time sources from the config file, which replace those that DHCP offers. */
  readonly configuredSources: readonly string[] | undefined;
  readonly logger: Logger;
  /** Replaces the real timer. */
  readonly pause?: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** chrony needs about five seconds to step a clock. The pauses keep within the rate limits of public servers. */
const BOOTSTRAP_PAUSE_MS = 5_000;
const BOOTSTRAP_PAUSES = 6;

/** Configures chrony to follow this node's time sources: outside sources, and the cluster's servers over the mesh. */
export class TimeController {
  readonly #options: TimeControllerOptions;
  readonly #guard: PoolGuard;
  #catchingUpSince: Instant | undefined;
  #bootstrapPhase: "no" | "setting-clock" | "done" = "no";
  #applying: Promise<unknown> = Promise.resolve();

  constructor(options: TimeControllerOptions) {
    this.#options = options;
    this.#guard = new PoolGuard(options.chrony, options.logger);
  }

  /** Whether this server only follows the others so far. The next pass should run soon. */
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
    await this.#apply(signal);
    if (await this.#checkPool(signal)) await this.#apply(signal);
  }

  /**
   * Lets chrony correct a wrong clock before the cluster's first certificates are issued. Waits only if an outside source
   * responds and disagrees, and then for less than a minute.
   */
  async beforeBootstrap(signal: AbortSignal): Promise<void> {
    if (this.#bootstrapPhase !== "no") return;
    const { chrony, configuredSources, logger } = this.#options;
    const pause = this.#options.pause ?? ((ms: number) => sleep(ms, undefined, { signal }));
    const pool = await this.#pool();
    const sources = pool === undefined ? (configuredSources ?? (await chrony.offered())) : [pool];
    const firstMs = sources.length > 0 ? await chrony.measure?.(sources, signal) : undefined;
    if (firstMs !== undefined && Math.abs(firstMs) > LARGEST_SKEW_MS) {
      logger.info(
        `the clock is ${describeOffset(firstMs)}; waiting for chrony before bootstrapping the cluster`,
      );
      this.#bootstrapPhase = "setting-clock";
      try {
        await this.#apply(signal);
        for (let count = 0; count < BOOTSTRAP_PAUSES; count += 1) {
          await pause(BOOTSTRAP_PAUSE_MS, signal);
          const aheadMs = await chrony.measure?.(sources, signal);
          if (aheadMs === undefined || Math.abs(aheadMs) > LARGEST_SKEW_MS) continue;
          if (pool !== undefined) await chrony.setPoolTrusted?.(true);
          break;
        }
      } finally {
        this.#bootstrapPhase = "no";
      }
    }
    // Removes a pool that is not trusted, so that it cannot step the clock after the certificates are issued.
    await this.#apply(signal);
    this.#bootstrapPhase = "done";
  }

  /** Serialized, because {@link beforeBootstrap} calls this from another loop. */
  #apply(signal: AbortSignal): Promise<void> {
    const { chrony, logger } = this.#options;
    const applied = this.#applying.then(async () => {
      const observed = await chrony.observe();
      const actions = planTime(observed, await this.#desired(observed));
      for (const action of actions) await chrony.act(action, signal);
      if (actions.length > 0)
        logger.info("time service changed", { actions: actions.map(({ kind }) => kind) });
    });
    this.#applying = applied.catch(() => undefined);
    return applied;
  }

  /** The public pool, if no other outside source is configured or offered. */
  async #pool(): Promise<string | undefined> {
    const { chrony, configuredSources } = this.#options;
    if (configuredSources !== undefined || (await chrony.offered()).length > 0) return undefined;
    return chrony.fallbackPool?.();
  }

  /** Returns whether the pool has just become trusted. */
  async #checkPool(signal: AbortSignal): Promise<boolean> {
    const { chrony, clocks, view, self } = this.#options;
    if (view.selfAddress === undefined || !view.isServer(self)) {
      // The next cluster that this node serves may have another time.
      await chrony.setPoolTrusted?.(false);
      this.#bootstrapPhase = "no";
      return false;
    }
    if (!clocks || this.isCatchingUp || this.#bootstrapPhase === "setting-clock") return false;
    const pool = await this.#pool();
    if (pool === undefined || (await chrony.isPoolTrusted?.())) return false;
    const offsetsMs = clocks.offsetsMs();
    // A server that does not respond may be the one whose clock is ahead.
    if (offsetsMs.length < view.otherServers(self).length) return false;
    return this.#guard.check(pool, offsetsMs, clocks.now(), signal);
  }

  async #desired(observed: TimeObserved): Promise<DesiredChronyConfig | undefined> {
    const { chrony, configuredSources, view, self } = this.#options;
    const outside = configuredSources ?? (await chrony.offered());
    const { selfAddress: address, addressPlan } = view;
    const isMember = address !== undefined && addressPlan !== undefined;
    const isServer = isMember && view.isServer(self);
    // Workers leave the pool to the servers, so that they always have the cluster's time.
    const usesPool = isServer
      ? this.#bootstrapPhase === "setting-clock" || (await chrony.isPoolTrusted?.()) === true
      : !isMember;
    const pool = usesPool ? await this.#pool() : undefined;
    // A single node without external sources has nothing to synchronize with.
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
