/**
 * Memoizes a pure function of a byte string. Gossip delivers each message about a dozen times, so inputs
 * repeat. The cache is bounded and evicts entries that were not used recently.
 */
export class ByteMemo<Value> {
  readonly #limit: number;
  // Two generations: a full young generation becomes the old one, and a cache hit moves an entry back.
  #young = new Map<string, Value>();
  #old = new Map<string, Value>();

  /** Stores up to twice `limit` values. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Returns the cached value for `bytes`, or computes it. Errors are not cached. */
  of(bytes: Uint8Array, compute: (bytes: Uint8Array) => Value, kind = ""): Value {
    const name = kind + Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
    const young = this.#young.get(name);
    if (young !== undefined) return young;
    const value = this.#old.get(name) ?? compute(bytes);
    if (this.#young.size >= this.#limit) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(name, value);
    return value;
  }
}
