import type { Instant } from "@cluster-os/std";

/** How long an administrator has to apply a new SlurmCluster after deleting the old one, in milliseconds. */
const WAIT_MS = 60_000;

/**
 * Tracks how long the SlurmCluster has been missing after a deletion. Its immutable fields, the cluster name and the
 * authentication scheme, are changed by deleting it and applying another. Recreating the default immediately would prevent that.
 */
export class Vacancy {
  #hasExisted = false;
  #since: Instant | undefined;

  observe(exists: boolean, now: Instant): void {
    if (exists) {
      this.#hasExisted = true;
      this.#since = undefined;
    } else if (this.#hasExisted) this.#since ??= now;
  }

  /** Returns the milliseconds until the default SlurmCluster may be created, or 0 if it may be created now. */
  waitMs(now: Instant): number {
    return this.#since === undefined ? 0 : Math.max(0, Math.ceil(this.#since + WAIT_MS - now));
  }
}
