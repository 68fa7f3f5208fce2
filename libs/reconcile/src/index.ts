/**
 * The pure parts of a control loop: a work queue, rate limits, reconcile results, expectations and triggers. Keys are
 * opaque strings.
 */
export * from "./expectations.ts";
export * from "./metrics.ts";
export * from "./outcome.ts";
export * from "./rate-limiter.ts";
export * from "./heartbeat.ts";
export * from "./trigger.ts";
export * from "./work-queue.ts";
export * from "./deprecated.ts";
