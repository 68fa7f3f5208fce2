import { openRecord, signRecord, type Identity, type RecordType } from "@cluster-os/identity";
import { z } from "zod";
import { Bytes, bytesOf } from "../records/fields.ts";
import type { JoinKey } from "../admission/join-key.ts";

/** A cluster's status report to a member of another cluster. The MAC proves that the sender has the join key. */
const ReportEnvelope = z.object({ standing: Bytes, mac: bytesOf(32) });
type ReportEnvelope = z.infer<typeof ReportEnvelope>;

const REPORT_ENVELOPE: RecordType<ReportEnvelope> = { name: "meeting", version: 1, payload: ReportEnvelope };

/** Returns undefined without a join key, because the receiver would reject the report. */
export function signReportEnvelope(
  standing: Uint8Array,
  identity: Identity,
  joinKey: JoinKey,
): Uint8Array | undefined {
  const mac = joinKey.mac("meeting", identity.publicKey, standing);
  return mac && signRecord(REPORT_ENVELOPE, { standing, mac }, identity);
}

/**
 * Returns the unverified report, or undefined unless the sender has one of these keys. Throws a RecordError
 * if it is invalid.
 */
export function openReportEnvelope(bytes: Uint8Array, joinKeys: readonly JoinKey[]): Uint8Array | undefined {
  const { payload, signer } = openRecord(REPORT_ENVELOPE, bytes);
  const { standing, mac } = payload;
  return joinKeys.some((key) => key.isMac(mac, "meeting", signer, standing)) ? standing : undefined;
}
