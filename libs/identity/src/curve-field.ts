import { etc, Point } from "@noble/ed25519";

/** The field prime of Curve25519 (RFC 7748 section 4.1). */
export const { p: PRIME } = Point.CURVE();

/** Returns the modular inverse, or 0 for 0. It is not constant-time, so use it only on public values. */
export function inverse(value: bigint): bigint {
  const reduced = value % PRIME;
  return reduced === 0n ? 0n : etc.invert(reduced, PRIME);
}

export function fromLittleEndian(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);
}

export function toLittleEndian(value: bigint): Uint8Array {
  return new Uint8Array(Buffer.from(value.toString(16).padStart(64, "0"), "hex").reverse());
}
