/** Cluster time synchronization: renders chrony's configuration and evaluates clock offsets. Does no I/O. */
export { agreement, clockOffset, LARGEST_SKEW_MS, type ClockReading } from "./agreement.ts";
export { renderConfig, servesTime, type TimeNode } from "./config.ts";
export { describeOffset, evaluateClock, type ClockCondition, type ClockObserved } from "./clock-condition.ts";
export { timeServersOfLease } from "./lease.ts";
export { planTime, type TimeAction, type TimeObserved, type DesiredChronyConfig } from "./plan.ts";
export { mayServeTime, type ServingObserved } from "./serving.ts";
export { renderSources } from "./sources.ts";
export { stepBackProblem } from "./step-back.ts";
export { parseTracking, type Tracking } from "./tracking.ts";
export * from "./deprecated.ts";
