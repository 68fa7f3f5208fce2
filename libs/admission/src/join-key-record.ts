import { signRecord, type OpenRecord, type RecordType, type SigningKey } from "@cluster-os/identity";
import { z } from "zod";
import { Bytes32, ClusterId, JoinKeyId, UnixMs } from "./fields.ts";
import { openFor, type Authority } from "./authority.ts";

/**
 * The current join key for new USB images, distributed so that every member recognizes its holders. This is
 * the only secret record. It is sent encrypted with the gossip key and only to members, each of which already
 * has a join key on its USB image.
 */
export const JoinKeyPayload = z.object({
  clusterId: ClusterId,
  /** The rotation count. The record with the higher sequence wins. */
  sequence: z.int().min(1),
  key: Bytes32,
  /** The IDs of all earlier keys, which no longer admit nodes without approval. */
  retired: z.array(JoinKeyId).max(256),
  /** Taken from etcd, so that all servers sign identical bytes for this decision. */
  createdAt: UnixMs,
});
export type JoinKeyPayload = z.infer<typeof JoinKeyPayload>;

/** The decision in etcd that the record publishes. */
export type JoinKeyDecision = Omit<JoinKeyPayload, "clusterId" | "retired"> & {
  readonly retired: readonly string[];
};

const JOIN_KEY: RecordType<JoinKeyPayload> = { name: "join-key", version: 1, payload: JoinKeyPayload };

export function signJoinKey(payload: JoinKeyPayload, authority: SigningKey): Uint8Array {
  return signRecord(JOIN_KEY, payload, authority);
}

/** Throws a RecordError or an AdmissionError. */
export function openJoinKey(bytes: Uint8Array, authority: Authority): OpenRecord<JoinKeyPayload> {
  return openFor(JOIN_KEY, bytes, authority);
}
