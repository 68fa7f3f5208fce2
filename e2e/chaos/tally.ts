/** The writes of one period. */
export interface Writes {
  readonly acknowledged: number;
  readonly refused: number;
  /** Longest time between two acknowledged writes, in milliseconds. */
  readonly longestGapMs: number;
}

const NO_WRITES: Writes = { acknowledged: 0, refused: 0, longestGapMs: 0 };

/** Counts writes, and remembers the names of the acknowledged ones, which must never be lost. */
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

  refuse(): void {
    this.#writes = { ...this.#writes, refused: this.#writes.refused + 1 };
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
