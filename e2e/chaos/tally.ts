/** The writes of one period. */
export interface Writes {
  readonly acknowledged: number;
  readonly failed: number;
  /** Longest time between two acknowledged writes, in milliseconds. */
  readonly longestGapMs: number;
}

const NO_WRITES: Writes = { acknowledged: 0, failed: 0, longestGapMs: 0 };

/** Counts writes, and records the names of the acknowledged ones, which must never be lost. */
export class Tally {
  readonly #acknowledged: string[] = [];
  #writes = NO_WRITES;
  #lastAtMs: number;

  constructor(nowMs: number) {
    this.#lastAtMs = nowMs;
  }

  /** A copy, so that a check does not expect writes that were acknowledged after it started. */
  acknowledged(): readonly string[] {
    return [...this.#acknowledged];
  }

  acknowledge(name: string, nowMs: number): void {
    const acknowledged = this.#writes.acknowledged + 1;
    this.#writes = { ...this.#writes, acknowledged, longestGapMs: this.#longestGap(nowMs) };
    this.#lastAtMs = nowMs;
    this.#acknowledged.push(name);
  }

  fail(): void {
    this.#writes = { ...this.#writes, failed: this.#writes.failed + 1 };
  }

  take(nowMs: number): Writes {
    const taken = { ...this.#writes, longestGapMs: this.#longestGap(nowMs) };
    this.#writes = NO_WRITES;
    return taken;
  }

  #longestGap(nowMs: number): number {
    return Math.max(this.#writes.longestGapMs, nowMs - this.#lastAtMs);
  }
}
