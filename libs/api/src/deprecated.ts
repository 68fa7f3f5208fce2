/** Released names of exports that were renamed. Only index.ts imports this file. */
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
