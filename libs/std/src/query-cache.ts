import type { Clock, Instant } from "./clock.ts";

/**
 * Caches query results for a fixed time, or until the caller invalidates them. It is meant for queries that
 * start a process: without it, polling systemd and nft uses more CPU than the rest of a daemon.
 */
export class QueryCache<Result> {
  readonly #ttlMs: number;
  readonly #clock: Pick<Clock, "now">;
  readonly #results = new Map<string, { readonly result: Result; readonly queriedAt: Instant }>();
  /** Incremented by {@link forget}, so that the result of a query that started earlier is not cached. */
  #generation = 0;

  constructor(ttlMs: number, clock: Pick<Clock, "now">) {
    this.#ttlMs = ttlMs;
    this.#clock = clock;
  }

  /** `isStable` returns whether a result is stable enough to cache. */
  async get(key: string, query: () => Promise<Result>, isStable = (_: Result) => true): Promise<Result> {
    const queriedAt = this.#clock.now();
    for (const [old, known] of this.#results)
      if (queriedAt - known.queriedAt >= this.#ttlMs) this.#results.delete(old);
    const known = this.#results.get(key);
    if (known) return known.result;
    const before = this.#generation;
    const result = await query();
    if (before === this.#generation && isStable(result)) this.#results.set(key, { result, queriedAt });
    return result;
  }

  /** Invalidates the cache. Call it after a change has finished, even if it failed. */
  forget(): void {
    this.#generation += 1;
    this.#results.clear();
  }
}
