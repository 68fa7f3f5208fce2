/**
 * This node's own health (Lifeguard's local health multiplier, section IV-A). The score rises with missed
 * acks and refutations, and falls with each ack. An unhealthy node waits longer before it suspects others.
 */
export class Awareness {
  readonly #limit: number;
  #score = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** 0 means healthy. */
  get score(): number {
    return this.#score;
  }

  apply(delta: number): void {
    this.#score = Math.max(0, Math.min(this.#limit - 1, this.#score + delta));
  }

  /** Scales an interval or timeout by the current score. */
  scale(ms: number): number {
    return ms * (this.#score + 1);
  }
}
