import { createHmac, timingSafeEqual } from "node:crypto";
import { deriveKey } from "@cluster-os/identity";
import { concatBytes, invariant, toHex } from "@cluster-os/std";

/** The limit on cached key holders. When it is reached, the cache is cleared and all must prove the key again. */
const HOLDERS_LIMIT = 4_096;

/** The beacon tag of a node without a join key. */
const NO_TAG = new Uint8Array(8);

/**
 * Derives the uses of a join key: a tag by which nodes with the same key find each other, and MACs under
 * subkeys. Neither reveals the key. Without a key, no MAC is valid.
 */
export class JoinKey {
  /** 8 bytes that identify the key without revealing it. All zeros if there is no key. */
  readonly tag: Uint8Array;
  /** The tag in hexadecimal. Records use it to retire the key. */
  readonly id: string;
  readonly isPresent: boolean;
  readonly #key: Uint8Array | undefined;
  readonly #macKeys = new Map<MacPurpose, Uint8Array>();
  /** The public keys of nodes that proved that they have this key. */
  readonly #holders = new Set<string>();

  constructor(key: Uint8Array | undefined) {
    invariant(key === undefined || key.length === 32, "a join key has 32 bytes");
    this.#key = key;
    this.isPresent = key !== undefined;
    this.tag = key ? deriveKey(key, new Uint8Array(0), "cluster-os/beacon-tag").subarray(0, 8) : NO_TAG;
    this.id = toHex(this.tag);
  }

  /** Returns the HMAC-SHA256 of `parts` for one purpose, or undefined without a key. */
  mac(purpose: MacPurpose, ...parts: readonly Uint8Array[]): Uint8Array | undefined {
    if (!this.#key) return undefined;
    const known = this.#macKeys.get(purpose);
    const key = known ?? deriveKey(this.#key, new Uint8Array(0), `cluster-os/join-mac/${purpose}`);
    this.#macKeys.set(purpose, key);
    // Prefix each part with its length, so that different lists never have the same encoding.
    const counted = parts.map((part) => concatBytes(lengthOf(part), part));
    return new Uint8Array(
      createHmac("sha256", key)
        .update(concatBytes(...counted))
        .digest(),
    );
  }

  /** Verifies a MAC of these parts. Always false without a key. */
  isMac(mac: Uint8Array | undefined, purpose: MacPurpose, ...parts: readonly Uint8Array[]): boolean {
    const expected = this.mac(purpose, ...parts);
    return expected !== undefined && mac?.length === expected.length && timingSafeEqual(mac, expected);
  }

  /**
   * Whether the sender of a correctly signed beacon has this key, as proven by the beacon's MAC. A positive
   * result is cached, because members keep sending beacons and re-encoding one is most of the cost of
   * processing it.
   */
  isHeldBy(publicKey: Uint8Array, mac: Uint8Array | undefined, encode: () => Uint8Array): boolean {
    const name = toHex(publicKey);
    if (this.#holders.has(name)) return true;
    if (!this.isMac(mac, "beacon", publicKey, encode())) return false;
    if (this.#holders.size >= HOLDERS_LIMIT) this.#holders.clear();
    this.#holders.add(name);
    return true;
  }
}

/** Returns a join key's ID: 16 hexadecimal digits that do not reveal the key. */
export function joinKeyId(key: Uint8Array): string {
  return new JoinKey(key).id;
}

export type MacPurpose = "beacon" | "ballot" | "application" | "answer" | "meeting";

/** Whether a tag indicates that its sender has no join key. */
export function isKeylessTag(tag: Uint8Array): boolean {
  return tag.every((byte) => byte === 0);
}

function lengthOf(part: Uint8Array): Uint8Array {
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, part.length);
  return length;
}
