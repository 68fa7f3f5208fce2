import { toHex, type Rng } from "@cluster-os/std";

const AES = 1;
const HEADER_BYTES = 12;
const SECRET_BYTES = 16;

/** A cephx key in Ceph's encoding: type, creation time (unused, so zero), length and secret, little-endian. */
export function generateCephKey(rng: Rng): string {
  const key = Buffer.alloc(HEADER_BYTES + SECRET_BYTES);
  key.writeUInt16LE(AES, 0);
  key.writeUInt16LE(SECRET_BYTES, HEADER_BYTES - 2);
  key.set(rng.bytes(SECRET_BYTES), HEADER_BYTES);
  return key.toString("base64");
}

/** A random UUID (version 4). */
export function generateUuid(rng: Rng): string {
  const bytes = Buffer.from(rng.bytes(16));
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x40, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return toHex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
