import { isDeepStrictEqual } from "node:util";
import { describeError, type Clock, type Logger, type Rng } from "@cluster-os/std";
import { pauseMs, type Pacing } from "../pace.ts";
import { anyOf, type Trigger } from "../trigger.ts";

/** The default period. It leaves ten seconds to repair, within a minute, a change that no trigger reports. */
export const RESYNC_MS = 50_000;

/** The shortest pause before a triggered pass. It merges bursts of events, and bounds a loop that triggers itself. */
const TRIGGERED_PAUSE_MS = 100;

/** A longer timeout overflows, and fires at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** What a loop does, and when. */
export interface LoopSpec {
  /** What the loop reconciles, for the log: "mesh". */
  readonly name: string;
  /**
   * Runs one reconcile pass. It must be safe to run at any time, any number of times. It may return a period in
   * milliseconds that replaces `everyMs` once.
   */
  readonly round: (signal: AbortSignal) => Promise<number | void>;
  /** The events that start a pass early. The loop subscribes before its first pass, so it misses none. */
  readonly triggers?: readonly Trigger[];
  /** The period in milliseconds. Default: {@link RESYNC_MS}. */
  readonly everyMs?: number;
}

export interface LoopOptions extends LoopSpec {
  /** Default: "pause". */
  readonly pacing?: Pacing;
  readonly clock: Pick<Clock, "now">;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * A level-triggered control loop for host daemons. Passes never overlap, a failed pass is retried with backoff, and an
 * event is never lost. The same error in consecutive passes is logged once.
 */
export class Loop implements AsyncDisposable {
  readonly #options: LoopOptions;
  readonly #stopping = new AbortController();
  readonly #signal: AbortSignal;
  /** Resolves when the loop has stopped and its last pass has ended. */
  readonly stopped: Promise<void>;
  /** Set if a poke ("now") or a trigger ("soon") has arrived since the last pass started. */
  #requested: "now" | "soon" | undefined;
  #wake: () => void = () => {};

  /** Starts the first pass at once. The loop runs until it is disposed of, or `until` is aborted. */
  constructor(options: LoopOptions, until?: AbortSignal) {
    this.#options = options;
    this.#signal = until ? AbortSignal.any([this.#stopping.signal, until]) : this.#stopping.signal;
    this.#signal.addEventListener("abort", () => this.#wake(), { once: true });
    this.stopped = this.#run();
  }

  /** Runs a pass as soon as possible. Prefer {@link LoopSpec.triggers}, which keep the cause next to the loop. */
  poke(): void {
    this.#requested = "now";
    this.#wake();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new Error(`the ${this.#options.name} loop is stopping`));
    await this.stopped;
  }

  async #run(): Promise<void> {
    const { name, round, triggers = [], pacing = "pause", clock, rng, logger } = this.#options;
    using _subscription = anyOf(...triggers)(() => {
      this.#requested ??= "soon";
      this.#wake();
    });
    let failures = 0;
    let lastError = "";
    while (!this.#signal.aborted) {
      this.#requested = undefined;
      const startedAt = clock.now();
      let { everyMs = RESYNC_MS } = this.#options;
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

  /** A poke or a trigger shortens a regular pause, but not the backoff after a failure. */
  async #pause(ms: number, isInterruptible: boolean): Promise<void> {
    const shortestMs = isInterruptible ? Math.min(ms, TRIGGERED_PAUSE_MS) : ms;
    const startedAt = performance.now();
    await this.#sleep(ms, () => isInterruptible && this.#requested !== undefined);
    const remainingMs = shortestMs - (performance.now() - startedAt);
    if (remainingMs >= 1) await this.#sleep(remainingMs, () => isInterruptible && this.#requested === "now");
  }

  async #sleep(ms: number, isOver: () => boolean): Promise<void> {
    if (this.#signal.aborted || isOver()) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, Math.min(ms, LONGEST_TIMER_MS));
      this.#wake = () => {
        if (!this.#signal.aborted && !isOver()) return;
        clearTimeout(timer);
        resolve();
      };
    });
    this.#wake = () => {};
  }
}

/** Runs a loop at a fixed interval until `signal` is aborted. */
export function repeat(options: Omit<LoopOptions, "pacing">, signal: AbortSignal): Promise<void> {
  return new Loop({ ...options, pacing: "interval" }, signal).stopped;
}

/**
 * Returns a reconcile pass that calls `onChange` only when the result of `observe` has changed.
 * @deprecated Use the trigger `distinct`.
 */
export function whenChanged(observe: () => unknown, onChange: () => void): () => Promise<void> {
  let before: unknown;
  return () => {
    const now = observe();
    if (!isDeepStrictEqual(now, before)) onChange();
    before = now;
    return Promise.resolve();
  };
}
