/**
 * The pure parts of a control loop: a work queue, rate limits, reconcile results, expectations and triggers. Keys are
 * opaque strings.
 */
export { Expectations } from "./expectations.ts";
export { NO_METRICS, type ReconcileMetrics, type ResultKind } from "./metrics.ts";
export { again, DONE, TerminalError, type Outcome, type Reconcile } from "./outcome.ts";
export {
  RateLimiter,
  TokenBucket,
  type RateLimiterOptions,
  type TokenBucketOptions,
} from "./rate-limiter.ts";
export {
  evaluateHeartbeat,
  isUnchangedFor,
  observeValue,
  type Heartbeat,
  type ObservedValue,
} from "./heartbeat.ts";
export { anyOf, distinct, Notifier, type Trigger } from "./trigger.ts";
export { WorkQueue, type WorkQueueOptions } from "./work-queue.ts";
export * from "./deprecated.ts";
