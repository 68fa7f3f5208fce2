/** Shared basics: time, randomness, bytes, logging and backoff. Nothing here depends on nodes or clusters. */
export * from "./backoff.ts";
export * from "./byte-memo.ts";
export * from "./bytes.ts";
export * from "./clock.ts";
export { CommandError, UsageError } from "./command-error.ts";
export * from "./format.ts";
export * from "./invariant.ts";
export { parseJson } from "./json.ts";
export * from "./logger.ts";
export * from "./plural.ts";
export * from "./query-cache.ts";
export * from "./rng.ts";
export { Timeouts } from "./timeouts.ts";
export * from "./deprecated.ts";
