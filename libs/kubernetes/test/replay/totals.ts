import { coverageOf } from "./actions.ts";
import type { Replayed, ReplayOptions } from "./replay.ts";

/** The totals of many replayed simulation runs. */
export class Totals {
  #runs = 0;
  #failed = 0;
  readonly #sums = { moments: 0, acknowledged: 0, refused: 0 };
  readonly #events: Record<string, number> = {};
  readonly #delays: Record<string, number> = {};

  get hasFailed(): boolean {
    return this.#failed > 0;
  }

  /** Adds a run. An undefined `replayed` means that it failed. */
  add(run: ReplayOptions["history"], replayed: Replayed | undefined): void {
    this.#runs += 1;
    if (!replayed) {
      this.#failed += 1;
      return;
    }
    for (const name of ["moments", "acknowledged", "refused"] as const) this.#sums[name] += replayed[name];
    increase(this.#events, coverageOf(run));
    increase(this.#delays, replayed.delays);
  }

  /** Returns a summary to print. */
  describe(): string {
    const { moments, acknowledged, refused } = this.#sums;
    const whole = `${this.#runs} runs, ${moments} moments, ${acknowledged} writes acknowledged, ${refused} checks without a quorum`;
    return [
      `${whole}; ${this.#failed} failed`,
      `events: ${list(this.#events)}`,
      `changes that etcd accepted only after retries: ${list(this.#delays)}`,
    ].join("\n");
  }
}

function increase(totals: Record<string, number>, more: Readonly<Record<string, number>>): void {
  for (const [what, count] of Object.entries(more)) totals[what] = (totals[what] ?? 0) + count;
}

function list(counts: Readonly<Record<string, number>>): string {
  const words = Object.entries(counts).map(([what, count]) => `${what} ${count}`);
  return words.length === 0 ? "none" : words.join(", ");
}
