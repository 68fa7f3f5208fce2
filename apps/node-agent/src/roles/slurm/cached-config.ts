import type { Instant, Timeouts } from "@cluster-os/std";
import type { ConfigFiles } from "./configuration.ts";
import { configOf, type SlurmObjects } from "./objects.ts";

/** slurmctld's own update arrives within this time. */
const UPDATE_MS = 20_000;
/** The wait doubles after each restart that did not help, up to this many times. */
const DOUBLINGS = 6;

/** Whether slurmd's copy differs from the configuration that slurmctld has loaded. slurmd gets only some of the files. */
export function isOutdated(cached: ConfigFiles["files"], objects: SlurmObjects | undefined): boolean {
  const config = configOf(objects?.config);
  if (!config || config.hash !== objects?.cluster?.status?.config?.appliedHash) return false;
  return Object.entries(config.files).some(([name, text]) => (cached[name] ?? text) !== text);
}

/**
 * Decides when slurmd must restart to fetch the configuration, which a reload does not do. slurmctld sends a change only once, to
 * the nodes that it can reach. A node that was starting or cut off would keep the old files, for its users' commands too.
 */
export class CachedConfigWatch {
  readonly #timeouts: Timeouts;
  #outdatedSince: Instant | undefined;
  #restarts = 0;

  constructor(timeouts: Timeouts) {
    this.#timeouts = timeouts;
  }

  /** Records an observation, and returns whether to restart now. Without a controller, slurmd would not start again. */
  isRestartDue(
    observed: { readonly isOutdated: boolean; readonly hasController: boolean },
    now: Instant,
  ): boolean {
    if (!observed.isOutdated) this.#restarts = 0;
    this.#outdatedSince =
      observed.isOutdated && observed.hasController ? (this.#outdatedSince ?? now) : undefined;
    const waitMs = this.#timeouts.ms(UPDATE_MS) * 2 ** Math.min(this.#restarts, DOUBLINGS);
    if (this.#outdatedSince === undefined || now - this.#outdatedSince < waitMs) return false;
    this.#outdatedSince = undefined;
    this.#restarts += 1;
    return true;
  }
}
