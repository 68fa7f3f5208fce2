/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `SQUEUE_QUERY`. */
  SQUEUE_QUERY as QUEUE_QUESTION,
} from "./command-output.ts";
export {
  /** @deprecated Use `DesiredDrain`. */
  type DesiredDrain as WishedDrain,
} from "./desired-drain.ts";
export {
  /** @deprecated Use `DrainInputs`. */
  type DrainInputs as DrainFacts,
} from "./drain-recovery.ts";
export {
  /** @deprecated Use `planDuplicateJobs`. */
  planDuplicateJobs as planRepeats,
  /** @deprecated Use `DuplicateJobAction`. */
  type DuplicateJobAction as RepeatAction,
} from "./duplicate-jobs.ts";
export {
  /** @deprecated Use `rejectionReasonOf`. */
  rejectionReasonOf as refusalOf,
} from "./trial.ts";
export {
  /** @deprecated Use `SlurmOutputError`. */
  SlurmOutputError as SlurmAnswerError,
} from "./command-output.ts";
