import { RingKeyId } from "@cluster-os/admission";
import {
  NodeId,
  nodeIdOf,
  openRecord,
  signRecord,
  type Identity,
  type RecordType,
} from "@cluster-os/identity";
import { z } from "zod";
import { Bytes, bytesOf } from "../records/fields.ts";

/**
 * A member's request for a missing gossip key. It is not encrypted, because the key is missing. It is signed,
 * so the admission record must be the sender's own. A replay gains nothing, because only that member can
 * decrypt the response.
 */
export const RingRequest = z.object({
  clusterId: z.string().max(64),
  /** The only member that may respond. */
  to: NodeId,
  /** The response is encrypted to this key. */
  sealingKey: bytesOf(32),
  /** The sender's newest key. */
  newest: RingKeyId,
  /** The sender's admission record. Absent for an initial member. */
  admission: Bytes.optional(),
});
export type RingRequest = z.infer<typeof RingRequest>;

const REQUEST: RecordType<RingRequest> = { name: "ring-request", version: 1, payload: RingRequest };
const TRANSFER: RecordType<{ box: Uint8Array }> = {
  name: "ring-handing",
  version: 1,
  payload: z.object({ box: Bytes }),
};

export function signRingRequest(request: RingRequest, identity: Identity): Uint8Array {
  return signRecord(REQUEST, request, identity);
}

/** Throws a RecordError. */
export function openRingRequest(bytes: Uint8Array): RingRequest & { readonly nodeId: NodeId } {
  const { payload, signer } = openRecord(REQUEST, bytes);
  return { ...payload, nodeId: nodeIdOf(signer) };
}

/** Signs a box from `sealRingKeys` for sending. */
export function signRingTransfer(box: Uint8Array, identity: Identity): Uint8Array {
  return signRecord(TRANSFER, { box }, identity);
}

/** Throws a RecordError. The keys are trusted because of the authority's records, not because of their sender. */
export function openRingTransfer(bytes: Uint8Array): { readonly box: Uint8Array; readonly from: NodeId } {
  const { payload, signer } = openRecord(TRANSFER, bytes);
  return { box: payload.box, from: nodeIdOf(signer) };
}
