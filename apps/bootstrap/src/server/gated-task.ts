import { RESYNC_MS } from "@cluster-os/reconcile/drivers";
import type { Instant } from "@cluster-os/std";

/** The resync period of a task that reads from the API instead of a cache. */
export const RARE_RESYNC_MS = 300_000;

/** Work inside a frequent loop that runs only when its inputs have changed, at a deadline, or to resynchronize. */
export class GatedTask {
  readonly #resyncMs: number;
  #inputs: readonly unknown[] = [];
  #dueAt: Instant = -Infinity;

  constructor(resyncMs = RESYNC_MS) {
    this.#resyncMs = resyncMs;
  }

  /**
   * Runs `work` if it is due. `inputs` are compared by identity. `work` may return the milliseconds until it is due again. If
   * it throws, it stays due.
   */
  async run(inputs: readonly unknown[], now: Instant, work: () => Promise<number | void>): Promise<void> {
    if (now < this.#dueAt && areIdentical(inputs, this.#inputs)) return;
    this.reset();
    const afterMs = (await work()) ?? Infinity;
    this.#inputs = inputs;
    this.#dueAt = now + Math.min(afterMs, this.#resyncMs);
  }

  /** Makes the task due. */
  reset(): void {
    this.#dueAt = -Infinity;
  }
}

/** Returns a function that calls `compute` again only after `inputs` have changed, by identity. */
export function memoized<T>(inputs: () => readonly unknown[], compute: () => T): () => T {
  let last: { readonly inputs: readonly unknown[]; readonly value: T } | undefined;
  return () => {
    const current = inputs();
    if (!last || !areIdentical(current, last.inputs)) last = { inputs: current, value: compute() };
    return last.value;
  };
}

function areIdentical(left: readonly unknown[], right: readonly unknown[]): boolean {
  return left.length === right.length && left.every((value, index) => value === right[index]);
}
