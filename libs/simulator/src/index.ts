/**
 * Simulates whole clusters in one process, with virtual time, a lossy network and crashes. One seed
 * reproduces a run.
 */
export { simulate } from "./simulation.ts";
export * from "./options.ts";
export type { Focus } from "./faults.ts";
export { runMergerHistory, type MergerHistoryOptions, type MergerHistoryReport } from "./merger/history.ts";
export { simulateRotation, type RotationOptions, type RotationOutcome } from "./rotation.ts";
export { GossipWorld, type GossipOptions } from "./gossip-world.ts";
export {
  recordHistory,
  runHistory,
  type HistoryOptions,
  type HistoryReport,
  type RecordedHistory,
} from "./control-plane/history.ts";
export type { Moment, RecordedChange, RecordedMachine } from "./control-plane/recording.ts";
export type { ModelRules } from "./control-plane/model.ts";
export {
  runReplicationHistory,
  type ReplicationHistoryOptions,
  type ReplicationHistoryReport,
} from "./replication/history.ts";
export type { ReplicationVariation } from "./replication/machine.ts";
export {
  runFencingHistory,
  type FencingHistoryOptions,
  type FencingHistoryReport,
} from "./fencing/history.ts";
export type { FencingVariation } from "./fencing/world.ts";
export type { Conditions } from "./network.ts";
export { SimulatedMember } from "./simulated-member.ts";
