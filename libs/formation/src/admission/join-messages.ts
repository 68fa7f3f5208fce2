import {
  decodeCbor,
  encodeCbor,
  nodeIdOf,
  openRecord,
  openSealed,
  sealTo,
  signRecord,
  type AgreementKey,
  type Identity,
  type NodeId,
  type RecordType,
} from "@cluster-os/identity";
import { RingKey } from "@cluster-os/admission";
import { concatBytes, type Rng } from "@cluster-os/std";
import { z } from "zod";
import { Bytes, bytesOf } from "../records/fields.ts";
import type { JoinKey } from "./join-key.ts";
import type { JoinKeys } from "./join-keys.ts";

/** A join request, called "application" on the wire. The joining node signs it, and the MAC proves that it has the join key. */
export const JoinRequest = z.object({
  clusterId: z.string().max(64),
  wireguardKey: bytesOf(32),
  sealingKey: bytesOf(32),
  /** A random value that the response repeats. */
  nonce: bytesOf(16),
  mac: bytesOf(32).optional(),
});
export type JoinRequest = z.infer<typeof JoinRequest>;

/** A join response, called "answer" on the wire: everything that a new member needs, encrypted for it alone. */
export const JoinResponse = z.object({
  nonce: Bytes,
  genesis: Bytes,
  /** Absent for an initial member. */
  admission: Bytes.optional(),
  ringKeys: z.array(RingKey).min(1),
  ringRecords: z.array(Bytes),
  /** The revocations that the newest gossip key excludes. Every holder of the key must know them. */
  revocations: z.array(Bytes),
});
export type JoinResponse = z.infer<typeof JoinResponse>;

const REQUEST: RecordType<JoinRequest> = { name: "applicant", version: 1, payload: JoinRequest };
const Box = z.object({ box: Bytes });
const SEALED_REQUEST: RecordType<{ box: Uint8Array }> = { name: "application", version: 1, payload: Box };
const RESPONSE: RecordType<{ box: Uint8Array }> = { name: "answer", version: 1, payload: Box };
const ResponseBox = z.object({ body: Bytes, mac: Bytes.optional() });

/** A join request with a verified signature. */
export interface VerifiedJoinRequest extends JoinRequest {
  readonly nodeId: NodeId;
  /** The known join key that the joining node proved to have, even if it is retired. */
  readonly joinKey: JoinKey | undefined;
  /** The joining node's signed record, which is forwarded to a server unchanged. */
  readonly bytes: Uint8Array;
}

export function signJoinRequest(
  request: Omit<JoinRequest, "mac">,
  identity: Identity,
  joinKey: JoinKey,
): Uint8Array {
  const mac = joinKey.mac("application", identity.publicKey, encodeCbor(request));
  return signRecord(REQUEST, { ...request, ...(mac && { mac }) }, identity);
}

/** Throws a RecordError if the request is invalid. A MAC from an unknown join key counts as missing. */
export function openJoinRequest(bytes: Uint8Array, joinKeys: JoinKeys): VerifiedJoinRequest {
  const { payload, signer } = openRecord(REQUEST, bytes);
  const { mac, ...plain } = payload;
  const body = encodeCbor(plain);
  const joinKey = joinKeys.all.find((key) => key.isMac(mac, "application", signer, body));
  return { ...payload, nodeId: nodeIdOf(signer), joinKey, bytes };
}

/** Encrypts a join request for one member, which hides the cluster ID and the MAC from the rest of the LAN. */
export function sealJoinRequest(
  bytes: Uint8Array,
  memberSealingKey: Uint8Array,
  identity: Identity,
  rng: Rng,
): Uint8Array {
  return signRecord(SEALED_REQUEST, { box: sealTo(memberSealingKey, bytes, "application", rng) }, identity);
}

/** Decrypts a join request to this member and returns the signed record. Throws a RecordError or SealError. */
export function unsealJoinRequest(bytes: Uint8Array, own: AgreementKey): Uint8Array {
  return openSealed(own, openRecord(SEALED_REQUEST, bytes).payload.box, "application");
}

/** Encrypts a response for the joining node. The MAC proves that the sender has the join key. */
export function sealJoinResponse(
  response: JoinResponse,
  recipient: { readonly sealingKey: Uint8Array },
  sender: { readonly identity: Identity; readonly joinKey: JoinKey; readonly rng: Rng },
): Uint8Array {
  const body = encodeCbor(response);
  const mac = sender.joinKey.mac("answer", body);
  const box = sealTo(recipient.sealingKey, encodeCbor({ body, ...(mac && { mac }) }), "answer", sender.rng);
  return signRecord(RESPONSE, { box }, sender.identity);
}

/**
 * Decrypts the response to the request with `nonce`. Returns undefined if the nonce differs, or if this node
 * has a join key and the sender did not prove it. Throws a RecordError or SealError.
 */
export function openJoinResponse(
  bytes: Uint8Array,
  own: AgreementKey,
  nonce: Uint8Array,
  joinKey: JoinKey,
): JoinResponse | undefined {
  const { box } = openRecord(RESPONSE, bytes).payload;
  const { body, mac } = ResponseBox.parse(decodeCbor(openSealed(own, box, "answer")));
  // A node without a join key cannot verify the sender, so it trusts the first cluster that admits it.
  if (joinKey.isPresent && !joinKey.isMac(mac, "answer", body)) return undefined;
  const response = JoinResponse.parse(decodeCbor(body));
  return Buffer.compare(response.nonce, concatBytes(nonce)) === 0 ? response : undefined;
}
