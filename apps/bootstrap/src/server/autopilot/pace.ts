import { isDeepStrictEqual } from "node:util";
import type { Instant, Timeouts } from "@cluster-os/std";
import type { AutopilotView } from "./autopilot.ts";

/** Well below the gap after which autopilot forgets how long a state has lasted. */
const IDLE_PERIOD_MS = 9000;
const STAY_AWAKE_MS = 30_000;

/**
 * An autopilot pass queries every etcd member and scans all nodes, so a server skips most passes while nothing happens. It cannot
 * skip all of them, because no event reports etcd's health.
 */
export class AutopilotPace {
  readonly #timeouts: Timeouts;
  #inputs: unknown;
  #awakeUntil: Instant = -Infinity;

  constructor(timeouts: Timeouts) {
    this.#timeouts = timeouts;
  }

  /** `inputs` is whatever autopilot uses that this node knows without a request. */
  skips(
    isLeader: boolean,
    last: Pick<AutopilotView, "at" | "plan" | "isLeader"> | undefined,
    inputs: unknown,
    now: Instant,
  ): boolean {
    if (!isDeepStrictEqual(inputs, this.#inputs)) this.wake(now);
    this.#inputs = inputs;
    return (
      last?.isLeader === isLeader &&
      this.isIdle(last, now) &&
      now - last.at < this.#timeouts.ms(IDLE_PERIOD_MS)
    );
  }

  /** Whether the plan is settled and no input has changed recently. */
  isIdle(last: Pick<AutopilotView, "plan"> | undefined, now: Instant): boolean {
    return last?.plan.isSettled === true && now >= this.#awakeUntil;
  }

  /** Disables skipping for a while. */
  wake(now: Instant): void {
    this.#awakeUntil = now + this.#timeouts.ms(STAY_AWAKE_MS);
  }
}
