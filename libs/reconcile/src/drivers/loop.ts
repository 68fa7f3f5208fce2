import { isDeepStrictEqual } from "node:util";
import { describeError, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { pauseMs, type Pacing } from "../pace.ts";

export interface LoopOptions {
  /** What the loop reconciles, for the log: "mesh". */
  readonly name: string;
  /**
   * One round: observe, decide, act. It must be safe to run at any time, any number of times. It may return a period in
   * milliseconds that replaces `everyMs` once.
   */
  readonly round: (signal: AbortSignal) => Promise<number | void>;
  /** The period in milliseconds. {@link Loop.poke} starts a round earlier. */
  readonly everyMs: number;
  /** Default: "pause". */
  readonly pacing?: Pacing;
  readonly clock: Pick<Clock, "now">;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * A level-triggered control loop for host daemons. Rounds never overlap, a failed round is retried with backoff, and a
 * poke is never lost. The same error in consecutive rounds is logged once.
 */
export class Loop implements AsyncDisposable {
  readonly #options: LoopOptions;
  readonly #stopping = new AbortController();
  readonly #signal: AbortSignal;
  /** Resolves when the loop has stopped and its last round has ended. */
  readonly stopped: Promise<void>;
  #poked = false;
  #wake: () => void = () => {};

  /** Starts the first round at once. The loop runs until it is disposed of, or `until` is aborted. */
  constructor(options: LoopOptions, until?: AbortSignal) {
    this.#options = options;
    this.#signal = until ? AbortSignal.any([this.#stopping.signal, until]) : this.#stopping.signal;
    this.#signal.addEventListener("abort", () => this.#wake(), { once: true });
    this.stopped = this.#run();
  }

  /** Something changed: run a round soon. */
  poke(): void {
    this.#poked = true;
    this.#wake();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new Error(`the ${this.#options.name} loop is stopping`));
    await this.stopped;
  }

  async #run(): Promise<void> {
    const { name, round, pacing = "pause", clock, rng, logger } = this.#options;
    let failures = 0;
    let lastError = "";
    while (!this.#signal.aborted) {
      this.#poked = false;
      const startedAt = clock.now();
      let { everyMs } = this.#options;
      try {
        everyMs = (await round(this.#signal)) ?? everyMs;
        if (failures > 0) logger.info("reconciliation succeeded again", { loop: name, failures });
        failures = 0;
        lastError = "";
      } catch (cause) {
        if (this.#signal.aborted) return;
        failures += 1;
        const error = describeError(cause);
        if (error !== lastError) logger.warn("reconciliation failed", { loop: name, failures, error });
        lastError = error;
      }
      const tookMs = clock.now() - startedAt;
      await this.#pause(pauseMs({ pacing, everyMs, tookMs, failures }, rng), failures === 0);
    }
  }

  /** A poke ends a regular pause, but not the backoff after a failure. */
  async #pause(ms: number, isPokeable: boolean): Promise<void> {
    if (this.#signal.aborted || (isPokeable && this.#poked)) return;
    const woken = new AbortController();
    this.#wake = () => {
      if (isPokeable || this.#signal.aborted) woken.abort();
    };
    await delay(ms, woken.signal).catch(() => {});
    this.#wake = () => {};
  }
}

/** Runs a loop at a fixed interval until `signal` is aborted. */
export function repeat(options: Omit<LoopOptions, "pacing">, signal: AbortSignal): Promise<void> {
  return new Loop({ ...options, pacing: "interval" }, signal).stopped;
}

/** A round that calls `act` only when the result of `look` has changed. It shields a costly loop from frequent pokes. */
export function whenChanged(look: () => unknown, act: () => void): () => Promise<void> {
  let before: unknown;
  return () => {
    const now = look();
    if (!isDeepStrictEqual(now, before)) act();
    before = now;
    return Promise.resolve();
  };
}
