import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { ApiAccess } from "@cluster-os/api";
import type { Clock, Instant } from "@cluster-os/std";
import { readFileIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import type { ClusterSettings } from "../cluster-settings.ts";
import { startUnit, stopUnit } from "../host/units.ts";
import { renderApiAccess, type ConfiguredUnit } from "./render.ts";

/** A server reads the settings every 2 seconds. After this long without, it leaves the address to another. */
const STALE_MS = 30_000;
const RECHECK_MS = 60_000;
const HOST = { directory: "/run/cluster-os-api", startUnit, stopUnit };

export interface ApiAccessOptions {
  readonly clusterSettings: Pick<ClusterSettings, "onRead">;
  readonly clock: Pick<Clock, "now">;
  readonly patience: number;
}

/** Offers the API to the LAN while `spec.apiAccess` is set and this node can read it, which only servers do. */
export class ApiAccessController {
  readonly #options: ApiAccessOptions;
  readonly #host: typeof HOST;
  #read: readonly ConfiguredUnit[] | undefined;
  #readAt: Instant;
  #applied: readonly ConfiguredUnit[] | undefined;
  #appliedAt: Instant = -Infinity;

  constructor(options: ApiAccessOptions, host = HOST) {
    this.#options = options;
    this.#host = host;
    this.#readAt = options.clock.now();
    options.clusterSettings.onRead(({ apiAccess }) => this.#follow(apiAccess));
  }

  async round(signal: AbortSignal): Promise<void> {
    const { clock, patience } = this.#options;
    const now = clock.now();
    const desired = now - this.#readAt > STALE_MS * patience ? renderApiAccess(undefined) : this.#read;
    // A restart of bootstrap ends no connection.
    if (desired === undefined) return;
    if (isDeepStrictEqual(desired, this.#applied) && now - this.#appliedAt < RECHECK_MS) return;
    this.#applied = undefined;
    for (const unit of desired) await this.#apply(unit, signal);
    this.#applied = desired;
    this.#appliedAt = now;
  }

  #follow(access: ApiAccess | undefined): void {
    this.#read = renderApiAccess(access);
    this.#readAt = this.#options.clock.now();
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
