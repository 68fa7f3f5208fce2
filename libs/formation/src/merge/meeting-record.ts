import { openRecord, signRecord, type Identity, type RecordType } from "@cluster-os/identity";
import { z } from "zod";
import { Bytes, bytesOf } from "../records/fields.ts";
import type { JoinKey } from "../admission/join-key.ts";

/** A cluster's standing, to a member of another one; the MAC proves that who sends it holds the join key. */
const Meeting = z.object({ standing: Bytes, mac: bytesOf(32) });
type Meeting = z.infer<typeof Meeting>;

const MEETING: RecordType<Meeting> = { name: "meeting", version: 1, payload: Meeting };

/** Undefined without a join key: nobody would believe it. */
export function signMeeting(
  standing: Uint8Array,
  identity: Identity,
  joinKey: JoinKey,
): Uint8Array | undefined {
  const mac = joinKey.mac("meeting", identity.publicKey, standing);
  return mac && signRecord(MEETING, { standing, mac }, identity);
}

/** The standing, unverified; undefined unless who sent it holds one of these keys. Throws a RecordError if it is not genuine. */
export function openMeeting(bytes: Uint8Array, joinKeys: readonly JoinKey[]): Uint8Array | undefined {
  const { payload, signer } = openRecord(MEETING, bytes);
  const { standing, mac } = payload;
  return joinKeys.some((key) => key.isMac(mac, "meeting", signer, standing)) ? standing : undefined;
}
