import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
  hkdfSync,
  timingSafeEqual,
  type KeyObject,
} from "node:crypto";
import { concatBytes, utf8, type Rng } from "@cluster-os/std";
import { agree, generateAgreementKey, type AgreementKey } from "./keys.ts";

/** Decryption failed: the recipient or purpose is wrong, or the data was modified. */
export class SealError extends Error {
  override readonly name = "SealError";
}

const TAG_BYTES = 16;
const NONCE_BYTES = 12;

/** Derives a 32-byte subkey of `secret` for one purpose (HKDF-SHA256, RFC 5869). */
export function deriveKey(secret: Uint8Array, salt: Uint8Array, purpose: string): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", secret, salt, utf8(purpose), 32));
}

/** A 32-byte secret key, either raw or, for frequent use, prepared by {@link toSecretKey}. */
export type SecretKey = Uint8Array | KeyObject;

/** Converts a key to a key object, which makes node:crypto operations three times faster. */
export function toSecretKey(key: Uint8Array): SecretKey {
  return createSecretKey(key);
}

/** Returns the 32-byte HMAC-SHA256 (RFC 2104) of the message. */
export function authenticate(key: SecretKey, message: Uint8Array): Uint8Array {
  return new Uint8Array(createHmac("sha256", key).update(message).digest());
}

/** Verifies a MAC from {@link authenticate}. The comparison takes constant time for MACs of the correct length. */
export function isAuthentic(key: SecretKey, message: Uint8Array, mac: Uint8Array): boolean {
  const expected = authenticate(key, message);
  return mac.length === expected.length && timingSafeEqual(mac, expected);
}

/**
 * Encrypts with ChaCha20-Poly1305 (RFC 8439) and appends the 16-byte tag. Never reuse a nonce with the same
 * key.
 */
export function sealWithKey(
  key: SecretKey,
  nonce: Uint8Array,
  plain: Uint8Array,
  associated: Uint8Array,
): Uint8Array {
  const cipher = createCipheriv("chacha20-poly1305", key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(associated, { plaintextLength: plain.length });
  return concatBytes(cipher.update(plain), cipher.final(), cipher.getAuthTag());
}

/** Decrypts the result of {@link sealWithKey}, or throws a SealError. */
export function openWithKey(
  key: SecretKey,
  nonce: Uint8Array,
  sealed: Uint8Array,
  associated: Uint8Array,
): Uint8Array {
  if (sealed.length < TAG_BYTES) throw new SealError("too short to be sealed");
  const text = sealed.subarray(0, sealed.length - TAG_BYTES);
  const decipher = createDecipheriv("chacha20-poly1305", key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(associated, { plaintextLength: text.length });
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  try {
    return concatBytes(decipher.update(text), decipher.final());
  } catch (cause) {
    throw new SealError("does not open", { cause });
  }
}

/**
 * Encrypts `plain` to an X25519 public key. The sealed box consists of a 32-byte ephemeral public key and the
 * ChaCha20-Poly1305 ciphertext under HKDF(shared secret). It decrypts only with the same `purpose`. The
 * sender is not authenticated: if that is needed, put a signed record inside.
 */
export function sealTo(recipient: Uint8Array, plain: Uint8Array, purpose: string, rng: Rng): Uint8Array {
  const ephemeral = generateAgreementKey(rng);
  const key = boxKey(agree(ephemeral, recipient), ephemeral.publicKey, recipient, purpose);
  // Each box has a new key, so the fixed nonce is never reused.
  return concatBytes(
    ephemeral.publicKey,
    sealWithKey(key, new Uint8Array(NONCE_BYTES), plain, utf8(purpose)),
  );
}

/** Decrypts a box from {@link sealTo}, or throws a SealError. */
export function openSealed(own: AgreementKey, sealed: Uint8Array, purpose: string): Uint8Array {
  if (sealed.length < 32 + TAG_BYTES) throw new SealError("too short to be sealed");
  const ephemeral = sealed.subarray(0, 32);
  let secret: Uint8Array;
  try {
    secret = agree(own, ephemeral);
  } catch (cause) {
    throw new SealError("does not open", { cause });
  }
  const key = boxKey(secret, ephemeral, own.publicKey, purpose);
  return openWithKey(key, new Uint8Array(NONCE_BYTES), sealed.subarray(32), utf8(purpose));
}

function boxKey(
  secret: Uint8Array,
  ephemeral: Uint8Array,
  recipient: Uint8Array,
  purpose: string,
): Uint8Array {
  return deriveKey(secret, concatBytes(ephemeral, recipient), `cluster-os/box/v1/${purpose}`);
}
