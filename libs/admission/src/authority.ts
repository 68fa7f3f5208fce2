import { openRecord, type OpenRecord, type RecordType } from "@cluster-os/identity";
import { AdmissionError } from "./errors.ts";

/** The key that must have signed a record, and the cluster that the record must belong to. */
export interface Authority {
  readonly clusterId: string;
  readonly authorityKey: Uint8Array;
}

/**
 * Verifies a record signed by the authority key. Throws a RecordError, or an AdmissionError for another
 * cluster.
 */
export function openFor<Payload extends { readonly clusterId: string }>(
  type: RecordType<Payload>,
  bytes: Uint8Array,
  authority: Authority,
): OpenRecord<Payload> {
  const record = openRecord(type, bytes, authority.authorityKey);
  if (record.payload.clusterId !== authority.clusterId) {
    throw new AdmissionError(
      `record ${type.name} belongs to cluster ${record.payload.clusterId}, not ${authority.clusterId}`,
    );
  }
  return record;
}
