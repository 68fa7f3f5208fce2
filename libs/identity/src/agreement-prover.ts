import { createHash } from "node:crypto";
import { concatBytes } from "@cluster-os/std";
import sodium from "libsodium-wrappers-sumo";
import { NONCE_PREFIX, proofMessage } from "./agreement-proof.ts";
import type { AgreementKey } from "./keys.ts";
import type { NodeId } from "./node-id.ts";

// No other entry point may import this file: `require()` rejects a top-level await, and most programs do not need libsodium.
await sodium.ready;

/**
 * Proves that a node holds the private half of an X25519 key. Without this proof, any node could announce
 * another node's public key as its own. The proof is an XEdDSA signature of the node ID by that key (Perrin,
 * The XEdDSA and VXEdDSA Signature Schemes, 2016). libsodium does all arithmetic on secrets, in constant time.
 *
 * As in Ed25519 (RFC 8032 section 5.1.6), the nonce is derived only from the private key and the message, so
 * the proof is deterministic.
 */
export function proveAgreementKey(key: AgreementKey, purpose: string, nodeId: NodeId): Uint8Array {
  const message = proofMessage(purpose, nodeId);
  const { scalar, publicKey } = signingHalf(key.privateKey);
  const nonce = hashToScalar(NONCE_PREFIX, scalar, message);
  const commitment = sodium.crypto_scalarmult_ed25519_base_noclamp(nonce);
  const challenge = hashToScalar(commitment, publicKey, message);
  const product = sodium.crypto_core_ed25519_scalar_mul(challenge, scalar);
  return concatBytes(commitment, sodium.crypto_core_ed25519_scalar_add(nonce, product));
}

/**
 * Converts an X25519 private key to an Ed25519 key pair. Of the two possible pairs, returns the one with sign
 * bit 0.
 */
function signingHalf(privateKey: Uint8Array): {
  readonly scalar: Uint8Array;
  readonly publicKey: Uint8Array;
} {
  // The reduction takes 64 bytes.
  const clamped = concatBytes(privateKey, new Uint8Array(32));
  clamped[0]! &= 248;
  clamped[31] = (clamped[31]! & 127) | 64;
  const scalar = sodium.crypto_core_ed25519_scalar_reduce(clamped);
  const negated = sodium.crypto_core_ed25519_scalar_negate(scalar);
  const publicKey = sodium.crypto_scalarmult_ed25519_base_noclamp(scalar);
  const isNegative = (publicKey[31]! & 0x80) !== 0;
  publicKey[31]! &= 0x7f;
  return { scalar: isNegative ? negated : scalar, publicKey };
}

function hashToScalar(...parts: readonly Uint8Array[]): Uint8Array {
  const hash = createHash("sha512").update(concatBytes(...parts));
  return sodium.crypto_core_ed25519_scalar_reduce(hash.digest());
}
