import { describeError, invariant, type Clock, type Instant, type Logger, type Rng } from "@cluster-os/std";
import { NO_METRICS, type ReconcileMetrics, type ResultKind } from "../metrics.ts";
import { DONE, TerminalError, type Outcome, type Reconcile } from "../outcome.ts";
import { RateLimiter, type RateLimiterOptions } from "../rate-limiter.ts";
import { WorkQueue } from "../work-queue.ts";

export interface ControllerOptions {
  /** The controller's name in logs and metrics, such as "clusternode". */
  readonly name: string;
  readonly reconcile: Reconcile;
  /** How many keys are reconciled concurrently. Default 1. */
  readonly concurrency?: number;
  /** After this time a reconcile's signal is aborted, and it counts as failed. Default 60 s. */
  readonly timeoutMs?: number;
  /** The controller is unhealthy if a reconcile still runs this long after its signal was aborted. Default 30 s. */
  readonly stuckAfterMs?: number;
  readonly limits?: Omit<RateLimiterOptions, "rng">;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics?: ReconcileMetrics;
}

interface Running {
  readonly startedAt: Instant;
  readonly abort: AbortController;
}

/** The longest delay that setTimeout accepts. Longer waits are split. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Runs a {@link Reconcile} for every enqueued key. Different keys may run concurrently, but one key never
 * does. Failed keys are retried with backoff. A reconcile that throws or hangs does not stop the controller.
 */
export class Controller implements AsyncDisposable {
  readonly name: string;
  readonly #reconcile: Reconcile;
  readonly #concurrency: number;
  readonly #timeoutMs: number;
  readonly #stuckAfterMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #metrics: ReconcileMetrics;
  readonly #queue: WorkQueue;
  readonly #running = new Map<string, Running>();
  #state: "new" | "started" | "draining" | "stopped" = "new";
  #timer: NodeJS.Timeout | undefined;
  #onIdle: () => void = () => {};

  constructor(options: ControllerOptions) {
    const { name, reconcile, clock, rng, logger, metrics = NO_METRICS } = options;
    this.name = name;
    this.#reconcile = reconcile;
    this.#concurrency = options.concurrency ?? 1;
    this.#timeoutMs = options.timeoutMs ?? 60_000;
    this.#stuckAfterMs = options.stuckAfterMs ?? 30_000;
    this.#clock = clock;
    this.#logger = logger.child({ controller: name });
    this.#metrics = metrics;
    this.#queue = new WorkQueue({ limiter: new RateLimiter({ ...options.limits, rng }), metrics });
  }

  /** False while a reconcile ignores its abort signal, which blocks its key and one worker indefinitely. */
  get isHealthy(): boolean {
    const latest = this.#clock.now() - this.#timeoutMs - this.#stuckAfterMs;
    return [...this.#running.values()].every(({ startedAt }) => startedAt >= latest);
  }

  /** The number of keys that are ready and waiting for a worker. */
  get depth(): number {
    return this.#queue.depth;
  }

  /** Queues the key, now or after a delay. May be called before {@link start}. Ignored after {@link stop}. */
  enqueue(key: string, { afterMs = 0 }: { readonly afterMs?: number } = {}): void {
    if (this.#state === "draining" || this.#state === "stopped") return;
    this.#queue.addAfter(key, afterMs, this.#clock.now());
    this.#schedule();
  }

  start(): void {
    invariant(this.#state === "new", "a controller starts once");
    this.#state = "started";
    this.#schedule();
  }

  /**
   * Stops accepting keys and processes the ready ones for up to `graceMs`. Then aborts the running reconciles
   * and waits up to `graceMs` again. Delayed keys and retries are dropped, because the next controller to
   * start reconciles everything.
   */
  async stop(graceMs: number): Promise<void> {
    if (this.#state === "stopped") return;
    this.#state = this.#state === "new" ? "stopped" : "draining";
    this.#schedule();
    if (await this.#idleWithin(graceMs)) return this.#stopped();
    this.#state = "stopped";
    for (const { abort } of this.#running.values()) abort.abort(new Error(`${this.name} stops`));
    if (!(await this.#idleWithin(Math.max(graceMs, 100)))) {
      this.#logger.error("some reconciles did not stop when they were aborted", {
        keys: [...this.#running.keys()],
      });
    }
    this.#stopped();
  }

  /** Starts no further reconcile and aborts the running ones. Resolves only when all of them have returned. */
  async abort(): Promise<void> {
    this.#stopped();
    for (const { abort } of this.#running.values()) abort.abort(new Error(`${this.name} stops`));
    if (!this.#isIdle) await new Promise<void>((resolve) => (this.#onIdle = resolve));
  }

  /** Stops immediately and aborts the running reconciles. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop(0);
  }

  #stopped(): void {
    this.#state = "stopped";
    clearTimeout(this.#timer);
  }

  get #isDispatching(): boolean {
    return this.#state === "started" || this.#state === "draining";
  }

  get #isIdle(): boolean {
    return this.#running.size === 0 && (!this.#isDispatching || this.depth === 0);
  }

  /** Assigns ready keys to free workers and sets the timer for the next delayed key. */
  #schedule(): void {
    clearTimeout(this.#timer);
    const now = this.#clock.now();
    while (this.#isDispatching && this.#running.size < this.#concurrency) {
      const key = this.#queue.take(now);
      if (key === undefined) break;
      void this.#work(key, now);
    }
    if (this.#isIdle) this.#onIdle();
    // If all workers are busy, no timer is needed: the first one to finish schedules again.
    const isBusy = this.#running.size >= this.#concurrency;
    if (this.#state !== "started" || isBusy || this.#queue.wakeAt === Infinity) return;
    const waitMs = Math.min(LONGEST_TIMER_MS, Math.max(0, Math.ceil(this.#queue.wakeAt - now)));
    this.#timer = setTimeout(() => this.#schedule(), waitMs);
  }

  async #work(key: string, startedAt: Instant): Promise<void> {
    const abort = new AbortController();
    const timer = setTimeout(() => {
      abort.abort(new Error(`${this.name} ${key} took longer than ${this.#timeoutMs / 1000} s`));
    }, this.#timeoutMs);
    // A reconcile that ignores an abort must not keep the process alive through this timer.
    abort.signal.addEventListener("abort", () => clearTimeout(timer));
    this.#running.set(key, { startedAt, abort });
    try {
      this.#succeeded(key, await this.#outcome(key, abort.signal));
    } catch (error) {
      // An error thrown after the timeout is usually caused by it, so report the timeout.
      this.#failed(key, abort.signal.aborted ? abort.signal.reason : error);
    } finally {
      clearTimeout(timer);
      this.#running.delete(key);
      this.#queue.done(key, this.#clock.now());
      this.#schedule();
    }
  }

  async #outcome(key: string, signal: AbortSignal): Promise<Outcome> {
    // Yield first, so that enqueue() never runs a reconcile synchronously or throws its error.
    await Promise.resolve();
    const outcome = (await this.#reconcile(key, signal)) ?? DONE;
    signal.throwIfAborted();
    const isOutcome = outcome.kind === "done" || (outcome.kind === "again" && outcome.afterMs >= 0);
    if (!isOutcome) throw new TypeError(`${this.name} ${key} returned neither done nor again(ms)`);
    return outcome;
  }

  #succeeded(key: string, outcome: Outcome): void {
    this.#queue.forget(key);
    if (outcome.kind === "done") return this.#metrics.result("success");
    this.#metrics.result("requeue-after");
    if (this.#state === "started") this.#queue.addAfter(key, outcome.afterMs, this.#clock.now());
  }

  #failed(key: string, error: unknown): void {
    const isTerminal = error instanceof TerminalError;
    this.#metrics.result((isTerminal ? "terminal-error" : "error") satisfies ResultKind);
    if (isTerminal) {
      this.#queue.forget(key);
      this.#logger.error("reconcile failed with a terminal error", { key, error: describe(error) });
    } else if (this.#state === "started") {
      const retryMs = this.#queue.addRateLimited(key, this.#clock.now());
      const failures = this.#queue.failures(key);
      this.#logger.warn("reconcile failed", { key, failures, retryMs, error: describe(error) });
    } else {
      this.#logger.warn("reconcile failed while stopping", { key, error: describe(error) });
    }
  }

  /** Waits up to `ms` until no key is running or ready. Returns whether that happened. */
  async #idleWithin(ms: number): Promise<boolean> {
    if (this.#isIdle) return true;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve;
      timer = setTimeout(resolve, ms);
    });
    clearTimeout(timer);
    return this.#isIdle;
  }
}

/** Like {@link describeError}, but also handles thrown values that cannot be converted to a string. */
function describe(error: unknown): string {
  try {
    return describeError(error);
  } catch {
    return "a value that cannot be converted to a string was thrown";
  }
}
