import { Point } from "@noble/ed25519";
import { ByteMemo, toHex } from "@cluster-os/std";

/**
 * Whether an Ed25519 public key is on the curve and of large order. With a key of small order, some verifiers
 * accept a signature for every message, so node admission rejects such keys (RFC 8032 section 8.9 and the
 * cofactor).
 */
export function isSafePublicKey(publicKey: Uint8Array): boolean {
  return results.of(publicKey, hasLargeOrder);
}

// Decoding a point takes a millisecond, and records name the same nodes repeatedly.
const results = new ByteMemo<boolean>(1_024);

function hasLargeOrder(publicKey: Uint8Array): boolean {
  try {
    return !Point.fromHex(toHex(publicKey), false).isSmallOrder();
  } catch {
    return false;
  }
}
