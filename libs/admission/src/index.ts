/**
 * Node admission: the genesis, admission, revocation and established records, the roster derived from them,
 * and the keys distributed with them. All code is pure and independent of the transport.
 */
export * from "./audit.ts";
export { describeAuditEvent } from "./audit-description.ts";
export type { Authority } from "./authority.ts";
export * from "./errors.ts";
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
export * from "./index-plan.ts";
export * from "./join-key-record.ts";
export * from "./merge-records.ts";
export { GENESIS_RING_KEY_ID, KeyRing, type RingContents } from "./key-ring.ts";
export * from "./ring-key-transfer.ts";
export * from "./ring-key-record.ts";
export * from "./records.ts";
export * from "./roles-record.ts";
export * from "./roster.ts";
export * from "./deprecated.ts";
