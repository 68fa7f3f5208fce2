/** Pure functions that choose the control-plane servers from the members, their health and the current servers. */
export {
  AutopilotWatch,
  DEFAULT_AUTOPILOT_POLICY,
  desiredVoters,
  planAutopilot,
  serversAfter,
  type AutopilotAction,
  type AutopilotNode,
  type AutopilotObserved,
  type AutopilotPlan,
  type AutopilotPolicy,
  type AutopilotSnapshot,
  type AutopilotVoter,
} from "./autopilot/index.ts";
export {
  electServers,
  type ElectionMember,
  type ElectionPolicy,
  type ElectionRequest,
  type ElectionResult,
  type ServerChange,
} from "./elect-servers.ts";
export {
  canBeServer,
  isFit,
  isOptedOut,
  isUnfit,
  serverLimits,
  serverPenalty,
  SLOW_FLUSH_MS,
  type FlushHistory,
  type ServerFacts,
  type ServerLimit,
  type ServerLimits,
} from "./fitness.ts";
export { DEFAULT_VOTER_THRESHOLDS, voterCount, type VoterThresholds } from "./voter-count.ts";
export * from "./deprecated.ts";
