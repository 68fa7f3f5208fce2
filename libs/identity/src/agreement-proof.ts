import { Point } from "@noble/ed25519";
import { ByteMemo, concatBytes, utf8 } from "@cluster-os/std";
import { createHash } from "node:crypto";
import { fromLittleEndian, inverse, ORDER, PRIME, toLittleEndian } from "./curve-field.ts";
import { verifyBytes, type AgreementKey } from "./keys.ts";
import { publicKeyOf, type NodeId } from "./node-id.ts";
import { isSafePublicKey } from "./small-order.ts";

/**
 * Proves that a node holds the private half of an X25519 key. Without this proof, any node could announce
 * another node's public key as its own. The proof is an XEdDSA signature of the node ID by that key (Perrin,
 * The XEdDSA and VXEdDSA Signature Schemes, 2016).
 *
 * As in Ed25519 (RFC 8032 section 5.1.6), the nonce is derived only from the private key and the message, so
 * the proof is deterministic.
 */
export function proveAgreementKey(key: AgreementKey, purpose: string, nodeId: NodeId): Uint8Array {
  const message = messageOf(purpose, nodeId);
  const { scalar, publicKey } = signingHalf(key.privateKey);
  const r = scalarOf(NONCE_PREFIX, toLittleEndian(scalar), message);
  const commitment = Point.BASE.multiply(r).toBytes();
  const challenge = scalarOf(commitment, publicKey, message);
  const response = (r + challenge * scalar) % ORDER;
  return concatBytes(commitment, toLittleEndian(response));
}

/** Verifies that the holder of `agreementKey` created `proof` for this node and purpose. */
export function isAgreementKeyProven(
  agreementKey: Uint8Array,
  proof: Uint8Array,
  purpose: string,
  nodeId: NodeId,
): boolean {
  if (agreementKey.length !== 32 || proof.length !== 64) return false;
  const message = messageOf(purpose, nodeId);
  return results.of(concatBytes(agreementKey, proof, message), () => {
    const publicKey = edwardsOf(agreementKey);
    return publicKey !== undefined && isSafePublicKey(publicKey) && verifyBytes(publicKey, message, proof);
  });
}

// The mesh verifies every member's key on each reconcile.
const results = new ByteMemo<boolean>(4_096);

/** 2^256 - 2 in little-endian order. The prefix separates this hash from those of Ed25519. */
const NONCE_PREFIX = new Uint8Array(32).fill(0xff).fill(0xfe, 0, 1);

function messageOf(purpose: string, nodeId: NodeId): Uint8Array {
  return concatBytes(utf8(`cluster-os/${purpose}/v1\0`), publicKeyOf(nodeId));
}

/**
 * Converts an X25519 private key to an Ed25519 key pair. Of the two possible pairs, returns the one with sign
 * bit 0.
 */
function signingHalf(privateKey: Uint8Array): { readonly scalar: bigint; readonly publicKey: Uint8Array } {
  const clamped = new Uint8Array(privateKey);
  clamped[0]! &= 248;
  clamped[31] = (clamped[31]! & 127) | 64;
  const scalar = fromLittleEndian(clamped) % ORDER;
  const publicKey = Point.BASE.multiply(scalar).toBytes();
  const isNegative = (publicKey[31]! & 0x80) !== 0;
  publicKey[31]! &= 0x7f;
  return { scalar: isNegative ? ORDER - scalar : scalar, publicKey };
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

function scalarOf(...parts: readonly Uint8Array[]): bigint {
  return (
    fromLittleEndian(
      createHash("sha512")
        .update(concatBytes(...parts))
        .digest(),
    ) % ORDER
  );
}
