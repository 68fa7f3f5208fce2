import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ApiAccess } from "@cluster-os/api";
import { systemUnits } from "@cluster-os/host";
import { Notifier, type Trigger } from "@cluster-os/reconcile";
import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import type { Clock, Instant, Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import type { ClusterSettings } from "../cluster-settings.ts";
import { renderApiAccess, type ConfiguredUnit } from "./render.ts";

/** A server reads the settings every 2 seconds. After this long without a read, it releases the address to another server. */
const STALE_MS = 30_000;
const RECHECK_MS = 10_000;
const HOST = {
  directory: "/run/cluster-os-api",
  startUnit: (unit: string, signal: AbortSignal) => systemUnits.ensureStarted(unit, { signal }),
  stopUnit: (unit: string, signal: AbortSignal) => systemUnits.command("stop", unit, { signal }),
};

export interface ApiAccessOptions {
  readonly clusterSettings: Pick<ClusterSettings, "onRead">;
  readonly clock: Pick<Clock, "now">;
  readonly timeouts: Timeouts;
}

/** Offers the API to the LAN while `spec.apiAccess` is set and this node can read it, which only servers do. */
export class ApiAccessController {
  readonly #options: ApiAccessOptions;
  readonly #host: typeof HOST;
  #read: readonly ConfiguredUnit[] | undefined;
  #readAt: Instant;
  #applied: readonly ConfiguredUnit[] | undefined;
  #appliedAt: Instant = -Infinity;
  readonly #changes = new Notifier();

  /** Fires when a read of the settings changes what has to run. */
  readonly changed: Trigger = this.#changes.trigger;

  constructor(options: ApiAccessOptions, host = HOST) {
    this.#options = options;
    this.#host = host;
    this.#readAt = options.clock.now();
    options.clusterSettings.onRead(({ apiAccess }) => this.#follow(apiAccess));
  }

  /** Returns the milliseconds until the last read of the settings expires, or the usual period. */
  async round(signal: AbortSignal): Promise<number> {
    const { clock } = this.#options;
    const wasFresh = this.#freshMs > 0;
    const desired = this.#desired;
    const isDue = !isDeepStrictEqual(desired, this.#applied) || clock.now() - this.#appliedAt >= RECHECK_MS;
    if (desired !== undefined && isDue) {
      this.#applied = undefined;
      for (const unit of desired) await this.#apply(unit, signal);
      this.#applied = desired;
      this.#appliedAt = clock.now();
    }
    return wasFresh ? Math.max(0, Math.min(RESYNC_MS, this.#freshMs)) : RESYNC_MS;
  }

  get #freshMs(): number {
    const { clock, timeouts } = this.#options;
    return this.#readAt + timeouts.ms(STALE_MS) - clock.now();
  }

  /** Undefined until the first read, so that a restart of bootstrap closes no connection. */
  get #desired(): readonly ConfiguredUnit[] | undefined {
    return this.#freshMs > 0 ? this.#read : renderApiAccess(undefined);
  }

  #follow(access: ApiAccess | undefined): void {
    const before = this.#desired;
    this.#read = renderApiAccess(access);
    this.#readAt = this.#options.clock.now();
    if (!isDeepStrictEqual(before, this.#read)) this.#changes.notify();
  }

  async #apply({ unit, file, content }: ConfiguredUnit, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const path = join(host.directory, file);
    const present = (await readFileIfExists(path))?.toString("utf8");
    if (present !== undefined && present !== content) await host.stopUnit(unit, signal);
    if (content === undefined) return rm(path, { force: true });
    await mkdir(host.directory, { recursive: true, mode: 0o755 });
    if (present !== content) await writeFileAtomic(path, content, { mode: 0o644 });
    await host.startUnit(unit, signal);
  }
}
