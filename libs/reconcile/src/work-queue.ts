import { invariant, type Instant } from "@cluster-os/std";
import { NO_METRICS, type ReconcileMetrics } from "./metrics.ts";
import type { RateLimiter } from "./rate-limiter.ts";
import { Timetable } from "./timetable.ts";

export interface WorkQueueOptions {
  readonly limiter: RateLimiter;
  readonly metrics?: ReconcileMetrics;
}

/**
 * A FIFO queue of keys with the semantics of client-go's work queue. A key that is added several times is
 * returned once. A key is never returned while it is being processed, but it is returned again afterwards if
 * it was added in the meantime. So no change is lost, and two workers never process the same key.
 *
 * The queue has no clock or timer. The caller passes the time and calls again at {@link wakeAt}.
 */
export class WorkQueue {
  readonly #limiter: RateLimiter;
  readonly #metrics: ReconcileMetrics;
  /** Keys that need processing, now or after their current run, with the time at which they were added. */
  readonly #dirty = new Map<string, Instant>();
  /** Keys being processed, with the time at which they were taken. */
  readonly #processing = new Map<string, Instant>();
  readonly #delayed = new Timetable();
  /** Dirty keys that may be taken, in order. Those before `#head` were already taken. */
  #ready: string[] = [];
  #head = 0;

  constructor({ limiter, metrics = NO_METRICS }: WorkQueueOptions) {
    this.#limiter = limiter;
    this.#metrics = metrics;
  }

  /** The number of ready keys, excluding those whose delay has expired since the last {@link take}. */
  get depth(): number {
    return this.#ready.length - this.#head;
  }

  /** The number of keys that were taken and are not done. */
  get processing(): number {
    return this.#processing.size;
  }

  /** The number of delayed keys. */
  get delayed(): number {
    return this.#delayed.size;
  }

  /** When the next delay expires, or Infinity if no key is delayed. */
  get wakeAt(): Instant {
    return this.#delayed.nextAt;
  }

  /** The key's consecutive failures. */
  failures(key: string): number {
    return this.#limiter.failures(key);
  }

  add(key: string, now: Instant): void {
    if (this.#dirty.has(key)) return;
    this.#dirty.set(key, now);
    this.#metrics.added();
    if (!this.#processing.has(key)) this.#push(key);
  }

  /** Adds the key after `delayMs`. If a key has several delays, the first to expire applies. */
  addAfter(key: string, delayMs: number, now: Instant): void {
    invariant(!Number.isNaN(delayMs), "a delay is a number of milliseconds");
    if (delayMs <= 0) this.add(key, now);
    else this.#delayed.put(key, now + delayMs);
  }

  /** Adds a failed key after its backoff. Returns the delay in milliseconds. */
  addRateLimited(key: string, now: Instant): number {
    const delayMs = this.#limiter.next(key, now);
    this.#metrics.retried();
    this.addAfter(key, delayMs, now);
    return delayMs;
  }

  /** Returns the next key, or undefined if none is ready. Always call {@link done} afterwards, even on failure. */
  take(now: Instant): string | undefined {
    for (let due = this.#delayed.takeDue(now); due !== undefined; due = this.#delayed.takeDue(now)) {
      this.add(due, now);
    }
    if (this.depth === 0) return undefined;
    const key = this.#shift();
    this.#metrics.taken(now - (this.#dirty.get(key) ?? now));
    this.#dirty.delete(key);
    this.#processing.set(key, now);
    return key;
  }

  /** Marks a taken key as processed. If it was added in the meantime, it becomes ready again. */
  done(key: string, now: Instant): void {
    const takenAt = this.#processing.get(key);
    invariant(takenAt !== undefined, "only a key that was taken can be done");
    this.#processing.delete(key);
    this.#metrics.worked(now - takenAt);
    if (this.#dirty.has(key)) this.#push(key);
  }

  /** Resets the backoff after the key succeeded or was deleted. */
  forget(key: string): void {
    this.#limiter.forget(key);
  }

  #push(key: string): void {
    this.#ready.push(key);
    this.#metrics.depth(this.depth);
  }

  #shift(): string {
    const key = this.#ready[this.#head] as string;
    this.#head += 1;
    // Compacting occasionally is cheaper than shifting the array on every call.
    if (this.#head > 64 && this.#head * 2 > this.#ready.length) {
      this.#ready = this.#ready.slice(this.#head);
      this.#head = 0;
    }
    this.#metrics.depth(this.depth);
    return key;
  }
}
