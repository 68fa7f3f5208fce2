import { decodeCbor, encodeCbor, openSealed, sealTo, type AgreementKey } from "@cluster-os/identity";
import type { Rng } from "@cluster-os/std";
import { z } from "zod";
import { AdmissionError } from "./errors.ts";
import { Bytes, ClusterId } from "./fields.ts";
import { RingKey } from "./ring-key-record.ts";

/**
 * Gossip keys for one node, with their records and the revocations. A node that receives a key therefore
 * knows every revocation that the key's creator knew, and never forwards the key to those nodes.
 */
export const RingKeyTransfer = z.object({
  clusterId: ClusterId,
  keys: z.array(RingKey).min(1),
  records: z.array(Bytes),
  revocations: z.array(Bytes),
  /** The sender's admission record, for a recipient that missed it. Absent for an initial member. */
  admission: Bytes.optional(),
});
export type RingKeyTransfer = z.infer<typeof RingKeyTransfer>;

const PURPOSE = "ring-key";

/** Encrypts gossip keys to one node's sealing key. */
export function sealRingKeys(recipient: Uint8Array, transfer: RingKeyTransfer, rng: Rng): Uint8Array {
  return sealTo(recipient, encodeCbor(transfer), PURPOSE, rng);
}

/**
 * Decrypts a box from {@link sealRingKeys} for this cluster. Throws a SealError or an AdmissionError. The
 * content is not yet verified against the authority's records.
 */
export function receiveRingKeys(own: AgreementKey, box: Uint8Array, clusterId: string): RingKeyTransfer {
  const transfer = RingKeyTransfer.safeParse(decodeCbor(openSealed(own, box, PURPOSE)));
  if (!transfer.success)
    throw new AdmissionError("the received ring keys are malformed", { cause: transfer.error });
  if (transfer.data.clusterId !== clusterId)
    throw new AdmissionError("the received ring keys belong to another cluster");
  return transfer.data;
}
