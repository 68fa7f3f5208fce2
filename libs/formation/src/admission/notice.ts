import {
  nodeIdOf,
  openRecord,
  signRecord,
  type Identity,
  type NodeId,
  type RecordType,
} from "@cluster-os/identity";
import { z } from "zod";
import { Bytes } from "../records/fields.ts";

/**
 * A member's notice to a node that it was revoked. Members do not gossip with a revoked node, and it may have
 * been offline at the time. The notice is not encrypted, because the node has no gossip key that is still in
 * use.
 */
const Notice = z.object({ revocation: Bytes });
type Notice = z.infer<typeof Notice>;

const NOTICE: RecordType<Notice> = { name: "notice", version: 1, payload: Notice };

export function signNotice(revocation: Uint8Array, identity: Identity): Uint8Array {
  return signRecord(NOTICE, { revocation }, identity);
}

/**
 * A former member's notice to one that missed the merge of their cluster. It is not encrypted either,
 * because the merge is visible in the beacons of both clusters anyway.
 */
const DissolutionNotice = z.object({ dissolution: Bytes });
type DissolutionNotice = z.infer<typeof DissolutionNotice>;

const DISSOLUTION_NOTICE: RecordType<DissolutionNotice> = {
  name: "farewell",
  version: 1,
  payload: DissolutionNotice,
};

export function signDissolutionNotice(dissolution: Uint8Array, identity: Identity): Uint8Array {
  return signRecord(DISSOLUTION_NOTICE, { dissolution }, identity);
}

/** Returns the unverified dissolution and its sender. Throws a RecordError if the notice is invalid. */
export function openDissolutionNotice(bytes: Uint8Array): {
  readonly dissolution: Uint8Array;
  readonly from: NodeId;
} {
  const { payload, signer } = openRecord(DISSOLUTION_NOTICE, bytes);
  return { dissolution: payload.dissolution, from: nodeIdOf(signer) };
}

/** Returns the unverified revocation and its sender. Throws a RecordError if the notice is invalid. */
export function openNotice(bytes: Uint8Array): { readonly revocation: Uint8Array; readonly from: NodeId } {
  const { payload, signer } = openRecord(NOTICE, bytes);
  return { revocation: payload.revocation, from: nodeIdOf(signer) };
}
