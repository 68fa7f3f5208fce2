import { backoffMs, type BackoffPolicy, type Instant, type Rng } from "@cluster-os/std";

/**
 * The approximate minimum gap between redials across all keys, in milliseconds. Half of a large cluster can
 * fail at once, and then its members are dialed in turn.
 */
const MIN_GAP_MS = 50;

/** Schedules retries for keys (addresses or nodes), each with its own backoff, until they are removed. */
export class Redialler<Key> {
  readonly #policy: BackoffPolicy;
  readonly #rng: Rng;
  readonly #entries = new Map<Key, { failures: number; nextAt: Instant }>();

  constructor(policy: BackoffPolicy, rng: Rng) {
    this.#policy = policy;
    this.#rng = rng;
  }

  /** Schedules the first attempt at `firstAt`. Does nothing if the key is already present. */
  add(key: Key, firstAt: Instant): void {
    if (!this.#entries.has(key)) this.#entries.set(key, { failures: 0, nextAt: firstAt });
  }

  remove(key: Key): void {
    this.#entries.delete(key);
  }

  /** Returns the number of attempts for a key, or 0 if it is not present. */
  tries(key: Key): number {
    return this.#entries.get(key)?.failures ?? 0;
  }

  /** Returns the keys that are due, and schedules their next attempts. */
  due(now: Instant): readonly Key[] {
    if (this.#entries.size === 0) return [];
    const keys = [...this.#entries].filter(([, entry]) => now >= entry.nextAt).map(([key]) => key);
    for (const key of keys) {
      const entry = this.#entries.get(key)!;
      entry.failures += 1;
      entry.nextAt = now + this.#delayMs(entry.failures);
    }
    return keys;
  }

  get wakeAt(): Instant {
    let earliest: Instant = Infinity;
    for (const { nextAt } of this.#entries.values()) earliest = Math.min(earliest, nextAt);
    return earliest;
  }

  #delayMs(failures: number): number {
    const { initialMs, maxMs, factor } = this.#policy;
    const roundMs = this.#entries.size * MIN_GAP_MS;
    const policy = { initialMs: Math.max(initialMs, roundMs), maxMs: Math.max(maxMs, roundMs), factor };
    return backoffMs(policy, failures, this.#rng);
  }
}
