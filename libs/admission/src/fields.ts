import { z } from "zod";

export const Bytes: z.ZodType<Uint8Array> = z.instanceof(Uint8Array);

/** A raw 32-byte key. */
export const Bytes32 = Bytes.refine((bytes) => bytes.length === 32, "a key has 32 bytes");

/** The first 32 hexadecimal digits of the SHA-256 of the genesis record. */
export const ClusterId = z
  .string()
  .regex(/^[0-9a-f]{32}$/, "a cluster ID is 32 lower-case hexadecimal digits");

/** A node's number in the address plan, starting at 1. The plan sets the upper limit. */
export const NodeIndex = z.int().min(1).max(65_535);

/** Unix milliseconds by the author's clock. Used for display and to break ties, never for expiry. */
export const UnixMs = z.int().min(0);

/** Identifies a join key without revealing it: the 16 hexadecimal digits of the tag in beacons. */
export const JoinKeyId = z
  .string()
  .regex(/^[0-9a-f]{16}$/, "a join key ID is 16 lower-case hexadecimal digits");
