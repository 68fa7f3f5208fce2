import { equalBytes } from "@cluster-os/std";

/** The length of the state hash prefix in an ack. */
export const HASH_PREFIX_BYTES = 4;

/** A single mismatch usually means that an update is in transit. */
const FIRST_COMPARED = 2;
/**
 * After this many mismatches, one of the two nodes must be rejecting data. That is left to the regular
 * comparisons.
 */
const LAST_COMPARED = 6;

/**
 * Detects that gossip has missed this node, which happens once in a few hundred updates. The sign is that
 * consecutive acks carry a different hash while the local state does not change. Without this, a revocation
 * or a gossip key would wait half a minute for the next regular comparison.
 */
export class Lag {
  #own: Uint8Array = new Uint8Array();
  #differences = 0;

  /** Records the hash prefix of an ack, and returns whether to run a full comparison with its sender. */
  isWorthComparing(own: Uint8Array, other: Uint8Array): boolean {
    if (!equalBytes(own, this.#own)) this.#differences = 0;
    this.#own = own;
    this.#differences = equalBytes(own, other) ? 0 : this.#differences + 1;
    return this.#differences >= FIRST_COMPARED && this.#differences <= LAST_COMPARED;
  }
}
