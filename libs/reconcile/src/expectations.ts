import type { Instant } from "@cluster-os/std";

interface Expected {
  readonly signs: Set<string>;
  readonly expiresAt: Instant;
}

/**
 * Tracks the writes of a reconcile that the cache does not show yet. A cache lags behind its own process's
 * writes, so a reconcile that creates missing objects could create them twice. The reconcile therefore
 * records each change before it writes, and waits until the change is observed. Expectations expire, because
 * an event can be missed.
 *
 * A sign identifies one change, such as "create pod-1". Unlike with a counter, a duplicate event is harmless.
 */
export class Expectations {
  readonly #expiryMs: number;
  readonly #byKey = new Map<string, Expected>();

  /** A key stops waiting after `expiryMs`. The default is five minutes, as in the Kubernetes controllers. */
  constructor({ expiryMs = 5 * 60_000 }: { readonly expiryMs?: number } = {}) {
    this.#expiryMs = expiryMs;
  }

  /**
   * Adds expected changes and renews the key's expiry. Call it before the write, so that the event cannot
   * arrive first.
   */
  expect(key: string, signs: readonly string[], now: Instant): void {
    const before = this.isFulfilled(key, now) ? [] : (this.#byKey.get(key)?.signs ?? []);
    const all = new Set([...before, ...signs]);
    if (all.size > 0) this.#byKey.set(key, { signs: all, expiresAt: now + this.#expiryMs });
  }

  /** Clears a sign, because the change was observed or the write failed. */
  observe(key: string, sign: string): void {
    const expected = this.#byKey.get(key);
    if (!expected?.signs.delete(sign)) return;
    if (expected.signs.size === 0) this.#byKey.delete(key);
  }

  /** Whether all expected changes of the key were observed or have expired. */
  isFulfilled(key: string, now: Instant): boolean {
    return now >= this.expiresAt(key);
  }

  /** When the key's expectations expire, or -Infinity if it has none. */
  expiresAt(key: string): Instant {
    return this.#byKey.get(key)?.expiresAt ?? -Infinity;
  }

  /** Drops the expectations of a deleted key. */
  forget(key: string): void {
    this.#byKey.delete(key);
  }
}
