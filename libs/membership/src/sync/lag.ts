import { equalBytes } from "@cluster-os/std";

/** So much of the hash of all that a node knows goes with its answer to a ping. */
export const GLIMPSE_BYTES = 4;

/** One answer that differs is news on its way. */
const FIRST_COMPARED = 2;
/** What so many comparisons did not mend, one of the two refuses. That is left to the regular ones. */
const LAST_COMPARED = 6;

/**
 * Notices that gossip has missed this node, as it does one in some hundreds: answer after answer is of members that know something else,
 * and nothing new arrives here. Otherwise a revocation or a ring key would wait for the next regular comparison, half a minute.
 */
export class Lag {
  #own: Uint8Array = new Uint8Array();
  #differences = 0;

  /** An answer came with a glimpse of what its sender knows; says whether to compare everything with it. */
  isWorthComparing(own: Uint8Array, other: Uint8Array): boolean {
    if (!equalBytes(own, this.#own)) this.#differences = 0;
    this.#own = own;
    this.#differences = equalBytes(own, other) ? 0 : this.#differences + 1;
    return this.#differences >= FIRST_COMPARED && this.#differences <= LAST_COMPARED;
  }
}
