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
  /** @deprecated Use `MergeDecision`. */
  MergeDecision as MergerDecision,
  /** @deprecated Use `MergeDecisionId`. */
  MergeDecisionId as MergerDecisionId,
} from "./merge-records.ts";
export {
  /** @deprecated Use `RingKeyTransfer`. */
  RingKeyTransfer as RingHanding,
  /** @deprecated Use `sealRingKeys`. */
  sealRingKeys as handRingKeys,
} from "./ring-key-transfer.ts";
export {
  /** @deprecated Use `InitialMember`. */
  InitialMember as Founder,
} from "./genesis.ts";
export {
  /** @deprecated Use `InitialMemberSecrets`. */
  InitialMemberSecrets as FounderSecrets,
  /** @deprecated Use `openInitialMemberSecrets`. */
  openInitialMemberSecrets as openFounderSecrets,
} from "./initial-member-secrets.ts";
