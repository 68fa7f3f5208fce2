/** Released names of exports that were renamed or moved. Only index.ts imports this file. */
export {
  /** @deprecated Use `AgentCertificateResponse`. */
  AgentCertificateResponse as AgentCertificateAnswer,
  /** @deprecated Use `RecoverResponse`. */
  RecoverResponse as RecoverAnswer,
  /** @deprecated Use `LeaveResponse`. */
  LeaveResponse as LeaveAnswer,
  /** @deprecated Use `RevokeResponse`. */
  RevokeResponse as RevokeAnswer,
  /** @deprecated Use `AuditResponse`. */
  AuditResponse as AuditAnswer,
} from "./local-operations.ts";
export {
  /** @deprecated Use `StepDownResponse`. */
  StepDownResponse as StepDownAnswer,
  /** @deprecated Use `SnapshotPartResponse`. */
  SnapshotPartResponse as SnapshotPartAnswer,
} from "./peer-api.ts";
export {
  /** @deprecated Use `SupportReportResponse`. */
  SupportReportResponse as SupportReportAnswer,
} from "./support.ts";
export {
  /** @deprecated Use `LocalApiRejection`. */
  type LocalApiRejection as LocalApiRefusal,
} from "./local-api.ts";
export {
  /** @deprecated Use `ABANDONED_ANNOTATION`. */
  ABANDONED_ANNOTATION as GIVEN_UP_ANNOTATION,
  /** @deprecated Use `QUARANTINED_LABEL`. */
  QUARANTINED_LABEL as RESTING_LABEL,
  /** @deprecated Use `QUARANTINED_SINCE_ANNOTATION`. */
  QUARANTINED_SINCE_ANNOTATION as RESTING_SINCE_ANNOTATION,
} from "./objects/names.ts";
export {
  /** @deprecated Use `quarantinePatch`. */
  quarantinePatch as restingPatch,
} from "./cluster-node/node-objects.ts";
export {
  /** @deprecated Use `IssuedSlurmToken`. */
  type IssuedSlurmToken as GivenToken,
} from "./slurm/rest.ts";
export {
  /** @deprecated Use `StorageDecision`. */
  type StorageDecision as StorageVerdict,
} from "./storage/safety-checks.ts";
export {
  /** @deprecated Import it from `@cluster-os/config`. */
  checkConfigFile,
  /** @deprecated Import it from `@cluster-os/config`. */
  ClusterConfigFile,
  /** @deprecated Import it from `@cluster-os/config`. */
  CONFIG_FILE_PATH,
  /** @deprecated Import it from `@cluster-os/config`. */
  ConfigCheckReport,
  /** @deprecated Import it from `@cluster-os/config`. */
  configFieldNames,
  /** @deprecated Import it from `@cluster-os/config`. */
  ConfigFileError,
  /** @deprecated Import it from `@cluster-os/config`. */
  type ConfigInstall,
  /** @deprecated Import it from `@cluster-os/config`. */
  type ConfigProblem,
  /** @deprecated Import it from `@cluster-os/config`. */
  type ConfigStaticAddress,
  /** @deprecated Import it from `@cluster-os/config`. */
  type ConfigUser,
  /** @deprecated Import it from `@cluster-os/config`. */
  type ConfigWifi,
  /** @deprecated Import it from `@cluster-os/config`. */
  decodeConfigFile,
  /** @deprecated Import it from `@cluster-os/config`. */
  describeSyntaxError,
  /** @deprecated Import it from `@cluster-os/config`. */
  durationMs,
  /** @deprecated Import it from `@cluster-os/config`. */
  fieldMeta,
  /** @deprecated Import it from `@cluster-os/config`. */
  FirewallMode,
  /** @deprecated Import it from `@cluster-os/config`. */
  foreignContent,
  /** @deprecated Import it from `@cluster-os/config`. */
  foreignKeyProblem,
  /** @deprecated Import it from `@cluster-os/config`. */
  MAX_CONFIG_FILE_BYTES,
  /** @deprecated Import it from `@cluster-os/config`. */
  nearest,
  /** @deprecated Import it from `@cluster-os/config`. */
  parseConfigFile,
  /** @deprecated Import it from `@cluster-os/config`. */
  plainSpaces,
  /** @deprecated Import it from `@cluster-os/config`. */
  plainText,
  /** @deprecated Import it from `@cluster-os/config`. */
  userKeyProblem,
  /** @deprecated Import it from `@cluster-os/config`. */
  withJoinKey,
} from "@cluster-os/config";
export {
  /** @deprecated Use `GossipKeyReport`. */
  GossipKeyReport as RingKeyReport,
} from "./gossip-keys.ts";
export {
  /** @deprecated Use `MERGE_FROZEN_LABEL`. */
  MERGE_FROZEN_LABEL as MERGER_FROZEN_LABEL,
  /** @deprecated Use `MERGE_OBJECT`. */
  MERGE_OBJECT as MERGER_OBJECT,
} from "./objects/names.ts";
