import {
  isSafePublicKey,
  NodeId,
  publicKeyOf,
  signRecord,
  type OpenRecord,
  type RecordType,
  type SigningKey,
} from "@cluster-os/identity";
import { z } from "zod";
import { openFor, type Authority } from "./authority.ts";
import { AdmissionError } from "./errors.ts";
import { ClusterId, JoinKeyId, NodeIndex, UnixMs } from "./fields.ts";

/** Admits a node under an index. */
export const AdmissionPayload = z.object({
  clusterId: ClusterId,
  nodeId: NodeId,
  index: NodeIndex,
  admittedAt: UnixMs,
});
export type AdmissionPayload = z.infer<typeof AdmissionPayload>;

/** Removes a node permanently. Its key can never be admitted again. */
export const RevocationPayload = z.object({
  clusterId: ClusterId,
  nodeId: NodeId,
  revokedAt: UnixMs,
  /** The join keys that the node knew. They no longer admit nodes without approval. */
  retiredJoinKeys: z.array(JoinKeyId).max(16),
});
export type RevocationPayload = z.infer<typeof RevocationPayload>;

/**
 * Fixes the cluster's Kubernetes: a majority of the servers joined the one that `initialiser` created in
 * `epoch`.
 */
export const EstablishedPayload = z.object({
  clusterId: ClusterId,
  epoch: z.int().min(0),
  initialiser: NodeId,
  /** The initial members that are servers, in the genesis record's order. */
  servers: z.array(NodeId).min(1),
});
export type EstablishedPayload = z.infer<typeof EstablishedPayload>;

const ADMISSION: RecordType<AdmissionPayload> = { name: "admission", version: 1, payload: AdmissionPayload };
const REVOCATION: RecordType<RevocationPayload> = {
  name: "revocation",
  version: 1,
  payload: RevocationPayload,
};
const ESTABLISHED: RecordType<EstablishedPayload> = {
  name: "established",
  version: 1,
  payload: EstablishedPayload,
};

export function signAdmission(payload: AdmissionPayload, authority: SigningKey): Uint8Array {
  rejectUnsafeKey(payload.nodeId);
  return signRecord(ADMISSION, payload, authority);
}

/** Throws a RecordError or an AdmissionError, like the other `open` functions. */
export function openAdmission(bytes: Uint8Array, authority: Authority): OpenRecord<AdmissionPayload> {
  const record = openFor(ADMISSION, bytes, authority);
  rejectUnsafeKey(record.payload.nodeId);
  return record;
}

export function signRevocation(payload: RevocationPayload, authority: SigningKey): Uint8Array {
  return signRecord(REVOCATION, payload, authority);
}

export function openRevocation(bytes: Uint8Array, authority: Authority): OpenRecord<RevocationPayload> {
  return openFor(REVOCATION, bytes, authority);
}

export function signEstablished(payload: EstablishedPayload, authority: SigningKey): Uint8Array {
  return signRecord(ESTABLISHED, payload, authority);
}

export function openEstablished(bytes: Uint8Array, authority: Authority): OpenRecord<EstablishedPayload> {
  return openFor(ESTABLISHED, bytes, authority);
}

/** A key of small order would let anyone sign as that node. */
function rejectUnsafeKey(nodeId: NodeId): void {
  if (!isSafePublicKey(publicKeyOf(nodeId))) {
    throw new AdmissionError(`cannot admit ${nodeId}: its key is invalid or of small order`);
  }
}
