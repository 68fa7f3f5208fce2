import { SLOW_FLUSH_MS, type FlushHistory } from "@cluster-os/election";
import type { Clock, Instant, Timeouts } from "@cluster-os/std";

/** The first measurements follow each other quickly, so that a busy moment at boot is corrected before the cluster forms. */
const QUICK_ROUNDS = 3;
const QUICK_MS = 250;
const USUAL_MS = 60_000;

export interface FlushWatchOptions {
  /** Times some flushes, and may stop at one that takes at most `enoughMs`. */
  readonly measure: (enoughMs: number) => Promise<readonly number[]>;
  /** Measured times are divided by their scale. */
  readonly timeouts: Timeouts;
  readonly clock: Pick<Clock, "now">;
}

/** Measures the disk's flush latency in the background, until one flush is fast. */
export class FlushWatch {
  readonly #options: FlushWatchOptions;
  #history: FlushHistory | undefined;
  #startedAt: Instant | undefined;
  #rounds = 0;

  constructor(options: FlushWatchOptions) {
    this.#options = options;
  }

  get history(): FlushHistory | undefined {
    return this.#history;
  }

  /** Returns the milliseconds until the next measurement. */
  async round(): Promise<number> {
    const { measure, timeouts, clock } = this.#options;
    const { fastestMs = Infinity, count = 0 } = this.#history ?? {};
    if (fastestMs <= SLOW_FLUSH_MS) return USUAL_MS;
    this.#startedAt ??= clock.now();
    const times = await measure(timeouts.ms(SLOW_FLUSH_MS));
    if (times.length > 0) {
      this.#history = {
        fastestMs: Math.min(fastestMs, Math.min(...times) / timeouts.scale),
        count: count + times.length,
        spanMs: clock.now() - this.#startedAt,
      };
    }
    this.#rounds += 1;
    return this.#rounds < QUICK_ROUNDS ? QUICK_MS : USUAL_MS;
  }
}
