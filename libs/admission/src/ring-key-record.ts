import {
  deriveKey,
  signRecord,
  type OpenRecord,
  type RecordType,
  type SigningKey,
} from "@cluster-os/identity";
import { invariant, randomInteger, utf8, type Rng } from "@cluster-os/std";
import { z } from "zod";
import { Bytes32, ClusterId, UnixMs } from "./fields.ts";
import { openFor, type Authority } from "./authority.ts";

/** From 1 to 2^32 - 1, because it takes four bytes in each message header. */
export const RingKeyId = z.int().min(1).max(0xffff_ffff);

/** A gossip encryption key. A higher ID is newer. */
export const RingKey = z.object({ id: RingKeyId, key: Bytes32 });
export type RingKey = z.infer<typeof RingKey>;

/**
 * The authority's public record of a rotated gossip key. `check` is derived from the key without revealing
 * it, so a node can verify a key from any sender.
 */
export const RingKeyPayload = z.object({
  clusterId: ClusterId,
  id: RingKeyId,
  check: Bytes32,
  /** Members receive a `staged` key and decrypt with it. They also encrypt with an `active` key. */
  stage: z.enum(["staged", "active"]),
  /**
   * How many revocations the key's creator knew. None of those nodes has the key. A later revocation needs a
   * new key.
   */
  revocations: z.int().min(0),
  /** The same in both stages. */
  madeAt: UnixMs,
});
export type RingKeyPayload = z.infer<typeof RingKeyPayload>;

const RING_KEY: RecordType<RingKeyPayload> = { name: "ring-key", version: 1, payload: RingKeyPayload };

export function signRingKey(payload: RingKeyPayload, authority: SigningKey): Uint8Array {
  return signRecord(RING_KEY, payload, authority);
}

/** Throws a RecordError or an AdmissionError. */
export function openRingKey(bytes: Uint8Array, authority: Authority): OpenRecord<RingKeyPayload> {
  return openFor(RING_KEY, bytes, authority);
}

/** Derives a key's check value with HKDF-SHA256, bound to the cluster and the key ID. */
export function ringKeyCheck({ id, key }: RingKey, clusterId: string): Uint8Array {
  return deriveKey(key, utf8(clusterId), `cluster-os/ring-key-check/v1/${id}`);
}

/** Orders records: a newer key wins over an older one, and active wins over staged. */
export function ringKeyVersion({ id, stage }: Pick<RingKeyPayload, "id" | "stage">): number {
  return 2 * id + (stage === "active" ? 1 : 0);
}

/** Each rotation picks a random ID from a range, so that concurrent rotations rarely collide. */
const IDS_PER_ROTATION = 256;

/** Returns the rotation number of an ID, for display. The initial key is 1. */
export function ringKeyNumber(id: number): number {
  return Math.floor(id / IDS_PER_ROTATION) + 1;
}

/** Picks an ID for the key after `newest`. */
export function nextRingKeyId(newest: number, rng: Rng): number {
  const id = ringKeyNumber(newest) * IDS_PER_ROTATION + randomInteger(rng, IDS_PER_ROTATION);
  invariant(id <= 0xffff_ffff, "sixteen million rotations are enough");
  return id;
}
