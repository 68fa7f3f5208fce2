import { createHash, diffieHellman, type KeyObject } from "node:crypto";
import { ByteMemo } from "@cluster-os/std";
import { fromLittleEndian, inverse, PRIME, toLittleEndian } from "./curve-field.ts";
import { PKCS8_X25519, privateKeyObjectOf, publicKeyObjectOf, SPKI_X25519 } from "./key-object.ts";
import type { SigningKey } from "./keys.ts";

/**
 * Derives a 32-byte secret that two nodes share, using only their signing keys. It converts both keys to
 * Montgomery form and applies X25519 (RFC 7748 section 4.1: u = (1 + y) / (1 - y); RFC 8032 section 5.1.5 for
 * the scalar). Returns undefined for an unusable key. Node admission rejects all such keys ({@link
 * isSafePublicKey}).
 *
 * Ed25519 and X25519 may share a key pair: Thormarker, On using the same key pair for Ed25519 and an X25519
 * based KEM (2021).
 */
export function pairSecret(own: SigningKey, otherPublicKey: Uint8Array): Uint8Array | undefined {
  const other = montgomeryOf(otherPublicKey);
  if (!other) return undefined;
  const privateKey = agreementHalf(own);
  try {
    const publicKey = publicKeyObjectOf(SPKI_X25519, other);
    return new Uint8Array(diffieHellman({ privateKey, publicKey }));
  } catch {
    // A point of small order: the secret would be all zeros.
    return undefined;
  }
}

const agreementHalves = new WeakMap<SigningKey, KeyObject>();

function agreementHalf(own: SigningKey): KeyObject {
  const known = agreementHalves.get(own);
  if (known) return known;
  // X25519 clamps the scalar in the same way as Ed25519.
  const scalar = createHash("sha512").update(own.seed).digest().subarray(0, 32);
  const created = privateKeyObjectOf(PKCS8_X25519, new Uint8Array(scalar));
  agreementHalves.set(own, created);
  return created;
}

function montgomeryOf(publicKey: Uint8Array): Uint8Array | undefined {
  if (publicKey.length !== 32) return undefined;
  return converted.of(publicKey, convert) || undefined;
}

const NONE = false;
const converted = new ByteMemo<Uint8Array | typeof NONE>(4_096);

function convert(publicKey: Uint8Array): Uint8Array | typeof NONE {
  const bytes = new Uint8Array(publicKey);
  // Clear the sign bit of x, which u does not depend on.
  bytes[31]! &= 0x7f;
  const y = fromLittleEndian(bytes);
  if (y >= PRIME || y === 1n) return NONE;
  return toLittleEndian(((1n + y) * inverse(PRIME + 1n - y)) % PRIME);
}
