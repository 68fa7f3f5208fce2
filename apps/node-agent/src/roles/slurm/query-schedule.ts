import type { Instant } from "@cluster-os/std";

export interface QueryPeriods {
  /** The period while the result can change without an event. It is also the shortest time between two queries. */
  readonly busyMs: number;
  readonly idleMs: number;
  /** An event can precede the change that it announces, so queries continue for this long after it. */
  readonly settleMs: number;
}

/** Decides when to repeat a query that starts a process: rarely while nothing happens, and at once after a sign of change. */
export class QuerySchedule {
  readonly #periods: QueryPeriods;
  #queriedAt: Instant = -Infinity;
  #changedAt: Instant = -Infinity;
  #isIdle = false;

  constructor(periods: QueryPeriods) {
    this.#periods = periods;
  }

  get dueAt(): Instant {
    const { busyMs, idleMs, settleMs } = this.#periods;
    const isSettled = this.#isIdle && this.#queriedAt >= this.#changedAt + settleMs;
    return this.#queriedAt + (isSettled ? idleMs : busyMs);
  }

  changed(now: Instant): void {
    this.#changedAt = now;
  }

  /** `at` is the start of the query. */
  queried(at: Instant, isIdle: boolean): void {
    this.#queriedAt = at;
    this.#isIdle = isIdle;
  }
}
