import { compareBytes, equalBytes } from "@cluster-os/std";
import type { OpenRecord } from "@cluster-os/identity";
import { AdmissionError } from "./errors.ts";
import type { Authority } from "./authority.ts";
import {
  openRingKey,
  ringKeyCheck,
  ringKeyVersion,
  type RingKey,
  type RingKeyPayload,
} from "./ring-key-record.ts";

/** The ID of the initial key, which is the only one without a record. */
export const GENESIS_RING_KEY_ID = 1;

/** Keys and records in the form in which they are stored and transferred. */
export interface RingContents {
  readonly keys: readonly RingKey[];
  readonly records: readonly Uint8Array[];
}

/**
 * An immutable keyring: a node's gossip keys and the authority's records about them. Any key decrypts, and
 * the newest active key encrypts. The initial key has no record and is always active.
 */
export class KeyRing {
  readonly #authority: Authority;
  /** Oldest first. */
  readonly #keys: readonly RingKey[];
  /** Oldest first, one per ID. */
  readonly #records: readonly OpenRecord<RingKeyPayload>[];

  /** Throws a RecordError or an AdmissionError if a record is not from the authority, or if no key is active. */
  constructor(authority: Authority, contents: RingContents) {
    this.#authority = authority;
    const records = contents.records.map((bytes) => openRingKey(bytes, authority)).sort(compareRecords);
    this.#records = records.filter(({ payload }, at) => records[at + 1]?.payload.id !== payload.id);
    const genuine = contents.keys.filter((key) => {
      const record = this.recordOf(key.id);
      return record ? this.#isKeyOf(record, key) : key.id === GENESIS_RING_KEY_ID;
    });
    this.#keys = [...new Map(genuine.map((key) => [key.id, key])).values()].sort((a, b) => a.id - b.id);
    if (!this.#keys.some((key) => this.#isActive(key)))
      throw new AdmissionError("none of the ring keys may seal messages");
  }

  get contents(): RingContents {
    return { keys: this.#keys, records: this.#records.map(({ bytes }) => bytes) };
  }

  /** The key that encrypts. */
  get sealing(): RingKey {
    return this.#keys.findLast((key) => this.#isActive(key)) as RingKey;
  }

  /** All keys, with the encryption key last. */
  get sealingLast(): readonly RingKey[] {
    const { sealing } = this;
    return [...this.#keys.filter((key) => key !== sealing), sealing];
  }

  /** The ID of the newest key in the ring. */
  get newestHeld(): number {
    return (this.#keys.at(-1) as RingKey).id;
  }

  /** The newest known record, even if its key is missing. Undefined before the first rotation. */
  get newestRecord(): OpenRecord<RingKeyPayload> | undefined {
    return this.#records.at(-1);
  }

  /** Whether the newest key that the authority has announced is missing. */
  get isBehind(): boolean {
    const record = this.newestRecord;
    return record !== undefined && !this.holds(record.payload.id);
  }

  holds(id: number): boolean {
    return this.#keys.some((key) => key.id === id);
  }

  recordOf(id: number): OpenRecord<RingKeyPayload> | undefined {
    return this.#records.find(({ payload }) => payload.id === id);
  }

  /**
   * Returns a ring with these keys and records added, or this same instance if nothing is new. Throws for a
   * record that is not from the authority. Ignores keys without a matching record.
   */
  with({ keys = [], records = [] }: Partial<RingContents>): KeyRing {
    if (keys.every(({ id }) => this.holds(id)) && !records.some((bytes) => this.#isNew(bytes))) return this;
    return new KeyRing(this.#authority, {
      keys: [...this.#keys, ...keys.filter(({ id }) => id !== GENESIS_RING_KEY_ID)],
      records: [...this.contents.records, ...records],
    });
  }

  /** Returns a ring without the keys that are older than the encryption key. */
  retired(): KeyRing {
    const { id } = this.sealing;
    return new KeyRing(this.#authority, {
      keys: this.#keys.filter((key) => key.id >= id),
      records: this.#records.filter(({ payload }) => payload.id >= id).map(({ bytes }) => bytes),
    });
  }

  /** Whether {@link retired} would drop any keys. */
  get hasOldKeys(): boolean {
    return this.#keys[0] !== this.sealing;
  }

  #isNew(bytes: Uint8Array): boolean {
    if (this.#records.some((known) => equalBytes(known.bytes, bytes))) return false;
    const record = openRingKey(bytes, this.#authority);
    const known = this.recordOf(record.payload.id);
    return known === undefined || compareRecords(record, known) > 0;
  }

  #isKeyOf({ payload }: OpenRecord<RingKeyPayload>, key: RingKey): boolean {
    return equalBytes(ringKeyCheck(key, this.#authority.clusterId), payload.check);
  }

  #isActive({ id }: RingKey): boolean {
    const record = this.recordOf(id);
    return record === undefined || record.payload.stage === "active";
  }
}

function compareRecords(left: OpenRecord<RingKeyPayload>, right: OpenRecord<RingKeyPayload>): number {
  return (
    ringKeyVersion(left.payload) - ringKeyVersion(right.payload) || compareBytes(left.bytes, right.bytes)
  );
}
