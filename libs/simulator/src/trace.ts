import type { Instant } from "@cluster-os/std";

/** The number of lines reported. Up to twice as many are buffered. */
const LENGTH = 60;

/** The last events of a run, as text. */
export class Trace {
  #lines: string[] = [];

  /** `node` is the node's number, or undefined for a global event. */
  note(now: Instant, node: number | undefined, what: string): void {
    if (this.#lines.length >= 2 * LENGTH) this.#lines = this.#lines.slice(-LENGTH);
    const label = node === undefined ? "    " : String(node).padStart(4);
    this.#lines.push(`${String(Math.round(now)).padStart(7)} ms ${label}  ${what}`);
  }

  get lines(): readonly string[] {
    return this.#lines.slice(-LENGTH);
  }
}
