/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `AutopilotRunOptions`. */
  type AutopilotRunOptions as HistoryOptions,
  /** @deprecated Use `AutopilotRunReport`. */
  type AutopilotRunReport as HistoryReport,
  /** @deprecated Use `RecordedRun`. */
  type RecordedRun as RecordedHistory,
  /** @deprecated Use `simulateAutopilot`. */
  simulateAutopilot as runHistory,
  /** @deprecated Use `recordAutopilotRun`. */
  recordAutopilotRun as recordHistory,
} from "./control-plane/run.ts";
export {
  /** @deprecated Use `FencingRunOptions`. */
  type FencingRunOptions as FencingHistoryOptions,
  /** @deprecated Use `FencingRunReport`. */
  type FencingRunReport as FencingHistoryReport,
  /** @deprecated Use `simulateFencing`. */
  simulateFencing as runFencingHistory,
} from "./fencing/run.ts";
export {
  /** @deprecated Use `MergeRunOptions`. */
  type MergeRunOptions as MergerHistoryOptions,
  /** @deprecated Use `MergeRunReport`. */
  type MergeRunReport as MergerHistoryReport,
  /** @deprecated Use `simulateMerge`. */
  simulateMerge as runMergerHistory,
} from "./merge/run.ts";
export {
  /** @deprecated Use `ReplicationRunOptions`. */
  type ReplicationRunOptions as ReplicationHistoryOptions,
  /** @deprecated Use `ReplicationRunReport`. */
  type ReplicationRunReport as ReplicationHistoryReport,
  /** @deprecated Use `simulateReplication`. */
  simulateReplication as runReplicationHistory,
} from "./replication/run.ts";
export {
  /** @deprecated Use `RecordedNode`. */
  type RecordedNode as RecordedMachine,
} from "./control-plane/recording.ts";
