import type { Instant } from "@cluster-os/std";

/** A node's local clock, with its own origin and a slight drift from simulation time. */
export class NodeClock {
  readonly #origin: Instant;
  readonly #rate: number;

  constructor(origin: Instant = 0, rate = 1) {
    this.#origin = origin;
    this.#rate = rate;
  }

  /** Converts simulation time to local time. */
  read(worldTime: Instant): Instant {
    return (worldTime - this.#origin) * this.#rate;
  }

  /** Converts local time to simulation time. */
  worldTimeOf(shown: Instant): Instant {
    return shown / this.#rate + this.#origin;
  }
}
