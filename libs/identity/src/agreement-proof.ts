import { ByteMemo, concatBytes, utf8 } from "@cluster-os/std";
import { fromLittleEndian, inverse, PRIME, toLittleEndian } from "./curve-field.ts";
import { verifyBytes } from "./keys.ts";
import { publicKeyOf, type NodeId } from "./node-id.ts";
import { isSafePublicKey } from "./small-order.ts";

/** Verifies that the holder of `agreementKey` created `proof` for this node and purpose, with `proveAgreementKey`. */
export function isAgreementKeyProven(
  agreementKey: Uint8Array,
  proof: Uint8Array,
  purpose: string,
  nodeId: NodeId,
): boolean {
  if (agreementKey.length !== 32 || proof.length !== 64) return false;
  const message = proofMessage(purpose, nodeId);
  return results.of(concatBytes(agreementKey, proof, message), () => {
    const publicKey = edwardsOf(agreementKey);
    return publicKey !== undefined && isSafePublicKey(publicKey) && verifyBytes(publicKey, message, proof);
  });
}

// The mesh verifies every member's key on each reconcile.
const results = new ByteMemo<boolean>(4_096);

/** 2^256 - 2 in little-endian order. The prefix separates the nonce's hash from those of Ed25519. */
export const NONCE_PREFIX = new Uint8Array(32).fill(0xff).fill(0xfe, 0, 1);

/** Returns the message that a proof signs. */
export function proofMessage(purpose: string, nodeId: NodeId): Uint8Array {
  return concatBytes(utf8(`cluster-os/${purpose}/v1\0`), publicKeyOf(nodeId));
}

/**
 * Returns the equivalent Ed25519 public key with sign bit 0, y = (u - 1) / (u + 1), or undefined if there is
 * none.
 */
function edwardsOf(agreementKey: Uint8Array): Uint8Array | undefined {
  const u = fromLittleEndian(agreementKey);
  // Reject non-canonical encodings: code that compares bytes would treat them as different keys.
  if (u >= PRIME || u === PRIME - 1n) return undefined;
  return toLittleEndian(((u + PRIME - 1n) * inverse(u + 1n)) % PRIME);
}
