/**
 * Renders SLURM's configuration files deterministically from a SlurmCluster and its nodes, and parses the output of SLURM's
 * commands. This package never runs SLURM.
 */
export { withArchitectures, type ClusterNodes } from "./architectures.ts";
export { planDrains, type DrainAction } from "./drains.ts";
export type { DesiredDrain } from "./desired-drain.ts";
export { CONFINEMENT_DRAIN, confinesJobs } from "./confinement.ts";
export { slurmdVariables } from "./slurmd.ts";
export { hasInactiveLimit, withInactiveLimit } from "./inactive-limit.ts";
export { renderJwks } from "./jwks.ts";
export { selectNodes, slurmNodeOf, type SlurmGpu, type SlurmNode } from "./nodes.ts";
export {
  parseJobs,
  SQUEUE_QUERY,
  parseNodes,
  SlurmOutputError,
  summarise,
  type JobCounts,
  type NodeView,
  type Queue,
  type RegisteredNode,
  type RunningJob,
} from "./command-output.ts";
export { parseConfigRecord, type ConfigRecord } from "./config-record.ts";
export { hasDatabase, renderDatabaseConfig } from "./database.ts";
export { managedClusterOf, renderManagedDatabaseConfig, withManagedDatabase } from "./database-managed.ts";
export {
  emptyAccountingCache,
  gpuTresCache,
  hasGpuTres,
  hasRootAccount,
  managedClusterId,
  rootAccountCache,
} from "./database-state.ts";
export { tracksGpus, withGpuAccounting } from "./gpu-accounting.ts";
export { withShardCheck } from "./shards.ts";
export { usesFairShare, withPriorities } from "./priorities.ts";
export { JOB_OWNERS_ARGUMENTS, limitedUsers, recountArguments, withUserLimits } from "./user-limits.ts";
export { withMail } from "./mail.ts";
export { ConfigurationError, hashOfFiles, renderConfig } from "./render.ts";
export { unsavedNode, unsavedStart } from "./unsaved.ts";
export { memoryPerCpu, shareOf, type Share } from "./share.ts";
export {
  allocationCommands,
  firstLendingState,
  lendCommand,
  LendingState,
  LOAN_SCRIPT,
  parseAllocation,
  planBorrowing,
  planLending,
  poolStatusOf,
  renderClaim,
  withSubmission,
  type BorrowObserved,
  type BorrowPlan,
  type BorrowTimers,
  type Command,
  type JobRequest,
  type LendAction,
  type LendObserved,
  type LendPlan,
  type LoanJob,
  type LoanNotice,
  type LoanRecord,
  type NodeAllocation,
  type PlaceholderWrite,
  type PoolNode,
  type PoolPod,
  type WaitingPod,
} from "./pool/index.ts";
export {
  confirmationOf,
  fateOf,
  isRetained,
  JOB_STATE_HEADER_BYTES,
  knownIn,
  lostJobKey,
  nextJobIdOf,
  parseFinishedTasks,
  parseReceipt,
  parseSubmitTimes,
  Receipt,
  renderNotice,
  retainJobs,
  SUBMISSION_PATHS,
  submissionModeOf,
  SUBMIT_TIMES_ARGUMENTS,
  withSubmissions,
  type KnownJobs,
  type Submission,
  type SubmissionMode,
} from "./submissions/index.ts";
export { sharingOf, storageCachesOf } from "./sharing.ts";
export { signerOf } from "./signer.ts";
export { signToken, type TokenClaims } from "./token.ts";
export { rejectionReasonOf, trialFiles } from "./trial.ts";
export { planRegistered, type RegisteredAction, type RegisteredPlan } from "./registered.ts";
export { planDuplicateJobs, type DuplicateJobAction } from "./duplicate-jobs.ts";
export { JOB_IDS_ARGUMENTS, jobFiles, parseUnfinishedJobIds } from "./job-ids.ts";
export { jobsOnNodeArguments, planLostFiles, type LostFilesAction } from "./lost-files.ts";
export { isFailureReason } from "./drain-owner.ts";
export { DrainRecovery, type DrainInputs } from "./drain-recovery.ts";
export * from "./deprecated.ts";
export { LOCKED_USERS_PATH, withLockedUsers } from "./locked-users.ts";
export {
  NODE_LIST_PATH,
  renderNodeList,
  withMemoryBesideLoans,
  withTmpFallback,
} from "./pool/default-memory.ts";
export { withLimitChange } from "./pool/lend.ts";
