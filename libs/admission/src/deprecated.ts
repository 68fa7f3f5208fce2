/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `AuditVerification`. */
  type AuditVerification as AuditVerdict,
  /** @deprecated Use `mayHaveBeenServer`. */
  mayHaveBeenServer as mayHaveServed,
} from "./audit.ts";
export {
  /** @deprecated Use `ClusterReportPayload`. */
  ClusterReportPayload as StandingPayload,
  /** @deprecated Use `signClusterReport`. */
  signClusterReport as signStanding,
  /** @deprecated Use `openClusterReport`. */
  openClusterReport as openStanding,
} from "./merger-records.ts";
export {
  /** @deprecated Use `RingKeyTransfer`. */
  RingKeyTransfer as RingHanding,
  /** @deprecated Use `sealRingKeys`. */
  sealRingKeys as handRingKeys,
} from "./ring-key-transfer.ts";
