import {
  KeyRing,
  openRingKey,
  ringKeyVersion,
  type Authority,
  type RingContents,
} from "@cluster-os/admission";
import type { NodeStore } from "../state.ts";

/** This node's keyring. Changes are on disk before they are used. */
export class KeyRingStore {
  readonly #authority: Authority;
  readonly #store: NodeStore;
  #ring: KeyRing;

  /** Throws an AdmissionError if the stored keyring is unusable. */
  constructor(authority: Authority, store: NodeStore) {
    this.#authority = authority;
    this.#store = store;
    const { ringKeys, ringRecords } = store.state;
    this.#ring = new KeyRing(authority, { keys: ringKeys, records: ringRecords });
  }

  get ring(): KeyRing {
    return this.#ring;
  }

  /** Adds the authority's record of a gossip key and returns its version. Throws if it is invalid. */
  learn(bytes: Uint8Array): number {
    const { payload } = openRingKey(bytes, this.#authority);
    if (payload.id >= this.#ring.sealing.id) this.take({ records: [bytes] });
    return ringKeyVersion(payload);
  }

  /** Adds received or generated keys, with their records. Throws if a record is invalid. */
  take(contents: Partial<RingContents>): void {
    this.#save(this.#ring.with(contents));
  }

  /** Deletes the keys that are older than the encryption key. */
  retire(): void {
    this.#save(this.#ring.retired());
  }

  #save(ring: KeyRing): void {
    // Skip redundant writes: gossip repeats both stages of a key, and pings are not acknowledged during a
    // write.
    if (ring === this.#ring) return;
    this.#ring = ring;
    const { keys, records } = ring.contents;
    this.#store.change({ ringKeys: [...keys], ringRecords: [...records] });
  }
}
