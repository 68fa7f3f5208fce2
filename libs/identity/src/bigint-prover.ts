import { createHash } from "node:crypto";
import { concatBytes } from "@cluster-os/std";
import { Point } from "@noble/ed25519";
import { NONCE_PREFIX, proofMessage } from "./agreement-proof.ts";
import { fromLittleEndian, toLittleEndian } from "./curve-field.ts";
import type { AgreementKey } from "./keys.ts";
import type { NodeId } from "./node-id.ts";

/**
 * Creates the same proof as agreement-prover.ts, but not in constant time. It is only for the deprecated export of the main entry
 * point: libsodium loads asynchronously, and `require()` rejects a module that waits for it.
 */
export function proveWithBigInt(key: AgreementKey, purpose: string, nodeId: NodeId): Uint8Array {
  const { n: order } = Point.CURVE();
  const hashToScalar = (...parts: readonly Uint8Array[]): bigint => {
    const hash = createHash("sha512").update(concatBytes(...parts));
    return fromLittleEndian(hash.digest()) % order;
  };
  const clamped = ((fromLittleEndian(key.privateKey) & (2n ** 255n - 8n)) | (2n ** 254n)) % order;
  const publicKey = Point.BASE.multiply(clamped).toBytes();
  const scalar = (publicKey[31]! & 0x80) === 0 ? clamped : order - clamped;
  publicKey[31]! &= 0x7f;
  const message = proofMessage(purpose, nodeId);
  const nonce = hashToScalar(NONCE_PREFIX, toLittleEndian(scalar), message);
  const commitment = Point.BASE.multiply(nonce).toBytes();
  const challenge = hashToScalar(commitment, publicKey, message);
  return concatBytes(commitment, toLittleEndian((nonce + challenge * scalar) % order));
}
