/**
 * Simulates whole clusters in one process, with virtual time, a lossy network and crashes. One seed
 * reproduces a run.
 */
export { simulate } from "./simulation.ts";
export { SimulationError, type Outcome, type SimulationOptions, type Variation } from "./options.ts";
export type { Focus } from "./faults.ts";
export { simulateMerge, type MergeRunOptions, type MergeRunReport } from "./merge/run.ts";
export { simulateRotation, type RotationOptions, type RotationOutcome } from "./rotation.ts";
export { GossipWorld, type GossipOptions } from "./gossip-world.ts";
export {
  recordAutopilotRun,
  simulateAutopilot,
  type AutopilotRunOptions,
  type AutopilotRunReport,
  type RecordedRun,
} from "./control-plane/run.ts";
export type { Moment, RecordedChange, RecordedNode } from "./control-plane/recording.ts";
export type { ModelRules } from "./control-plane/model.ts";
export {
  simulateReplication,
  type ReplicationRunOptions,
  type ReplicationRunReport,
} from "./replication/run.ts";
export type { ReplicationVariation } from "./replication/node.ts";
export { simulateFencing, type FencingRunOptions, type FencingRunReport } from "./fencing/run.ts";
export type { FencingVariation } from "./fencing/world.ts";
export type { Conditions } from "./network.ts";
export { SimulatedMember } from "./simulated-member.ts";
export * from "./deprecated.ts";
