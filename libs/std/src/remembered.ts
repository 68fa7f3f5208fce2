import type { Clock, Instant } from "./clock.ts";

/**
 * Caches query results for a fixed time, or until the caller invalidates them. It is meant for queries that
 * start a process: without it, polling systemd and nft uses more CPU than the rest of a daemon.
 */
export class Remembered<Answer> {
  readonly #trueMs: number;
  readonly #clock: Pick<Clock, "now">;
  readonly #answers = new Map<string, { readonly answer: Answer; readonly askedAt: Instant }>();
  /** Incremented by {@link forget}, so that the result of a query that started earlier is not cached. */
  #forgotten = 0;

  constructor(trueMs: number, clock: Pick<Clock, "now">) {
    this.#trueMs = trueMs;
    this.#clock = clock;
  }

  /** `lasts` returns whether a result is stable enough to cache. */
  async get(question: string, ask: () => Promise<Answer>, lasts = (_: Answer) => true): Promise<Answer> {
    const askedAt = this.#clock.now();
    for (const [old, known] of this.#answers)
      if (askedAt - known.askedAt >= this.#trueMs) this.#answers.delete(old);
    const known = this.#answers.get(question);
    if (known) return known.answer;
    const before = this.#forgotten;
    const answer = await ask();
    if (before === this.#forgotten && lasts(answer)) this.#answers.set(question, { answer, askedAt });
    return answer;
  }

  /** Invalidates the cache. Call it after a change has finished, even if it failed. */
  forget(): void {
    this.#forgotten += 1;
    this.#answers.clear();
  }
}
