/**
 * Turns hosts on a LAN into members of one cluster: beacons, the genesis ballot, join requests and the choice
 * of the Kubernetes initializer. NodeProtocol combines this with membership into one node's whole protocol.
 */
export { DEFAULT_FORMATION_CONFIG, scaledFormationConfig, type FormationConfig } from "./config.ts";
export { describeDiagnostic, type Diagnostic } from "./diagnostic.ts";
export type { JoiningNode } from "./effect.ts";
export type { Discovery, RevocationDecision } from "./formation-interface.ts";
export { FORMATION_BYTE } from "./records/frame.ts";
export { joinKeyId } from "./admission/join-key.ts";
export { AUDIT_HEAD_KEY } from "./records/ledger.ts";
export type { OtherCluster, OwnClusterReport } from "./merge/report-exchange.ts";
export {
  isFrozenBy,
  mergeDecisionOf,
  MergePasses,
  ownClusterReport,
  type MergePass,
  type StoredMergeState,
} from "./merge/merge-passes.ts";
export {
  compareClusterReports,
  mergeBlocker,
  planMerge,
  type MergeObserved,
  type MergeStep,
} from "./merge/plan.ts";
export { NodeProtocol } from "./node-protocol/node-protocol.ts";
export type {
  JoinStage,
  Lifecycle,
  NodeProtocolEffect,
  NodeProtocolInput,
  NodeProtocolOptions,
  NodeProtocolStatus,
  OwnDescription,
  RingKeyStatus,
} from "./node-protocol/node-protocol-interface.ts";
export { SAFE_RULES, type FormationRules } from "./rules.ts";
export { decodeNodeState, encodeNodeState, NodeStateError, type NodeState } from "./state.ts";
export * from "./deprecated.ts";
