/** Shared basics: time, randomness, bytes, logging and backoff. Nothing here depends on nodes or clusters. */
export * from "./backoff.ts";
export * from "./byte-memo.ts";
export * from "./bytes.ts";
export * from "./clock.ts";
export * from "./format.ts";
export * from "./invariant.ts";
export * from "./logger.ts";
export * from "./plural.ts";
export * from "./query-cache.ts";
export * from "./rng.ts";
export { Timeouts } from "./timeouts.ts";
export * from "./deprecated.ts";
