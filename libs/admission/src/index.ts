/**
 * Node admission: the genesis, admission, revocation and established records, the roster derived from them,
 * and the keys distributed with them. All code is pure and independent of the transport.
 */
export {
  AuditEvent,
  auditHash,
  AuditPayload,
  auditSubject,
  CAUSE_MAX_LENGTH,
  mayHaveBeenServer,
  openAuditEntry,
  signAuditEntry,
  verifyAudit,
  type AuditVerification,
} from "./audit.ts";
export { describeAuditEvent } from "./audit-description.ts";
export type { Authority } from "./authority.ts";
export { AdmissionError } from "./errors.ts";
export { JoinKeyId } from "./fields.ts";
export {
  InitialMember,
  GenesisPayload,
  clusterIdOf,
  createGenesis,
  openGenesis,
  type Genesis,
  type GenesisRequest,
} from "./genesis.ts";
export { InitialMemberSecrets, openInitialMemberSecrets } from "./initial-member-secrets.ts";
export { planIndex, type IndexFacts, type IndexPlan } from "./index-plan.ts";
export { JoinKeyPayload, openJoinKey, signJoinKey, type JoinKeyDecision } from "./join-key-record.ts";
export {
  ClusterReportPayload,
  DissolutionPayload,
  MergeDecision,
  MergeDecisionId,
  openClusterReport,
  openDissolution,
  signClusterReport,
  signDissolution,
} from "./merge-records.ts";
export { GENESIS_RING_KEY_ID, KeyRing, type RingContents } from "./key-ring.ts";
export { receiveRingKeys, RingKeyTransfer, sealRingKeys } from "./ring-key-transfer.ts";
export {
  nextRingKeyId,
  openRingKey,
  RingKey,
  ringKeyCheck,
  RingKeyId,
  ringKeyNumber,
  RingKeyPayload,
  ringKeyVersion,
  signRingKey,
} from "./ring-key-record.ts";
export {
  AdmissionPayload,
  EstablishedPayload,
  openAdmission,
  openEstablished,
  openRevocation,
  RevocationPayload,
  signAdmission,
  signEstablished,
  signRevocation,
} from "./records.ts";
export {
  EPOCHS_PER_GENERATION,
  generationOf,
  nextGeneration,
  openRoles,
  RolesPayload,
  signRoles,
  type RolesDecision,
} from "./roles-record.ts";
export { Roster, type RosterEntry } from "./roster.ts";
export * from "./deprecated.ts";
