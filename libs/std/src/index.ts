/** Shared basics: time, randomness, bytes, logging and backoff. Nothing here depends on nodes or clusters. */
export { backoffMs, type BackoffPolicy } from "./backoff.ts";
export { ByteMemo } from "./byte-memo.ts";
export {
  compareBytes,
  compareText,
  concatBytes,
  equalBytes,
  fromBase64,
  fromHex,
  toBase32,
  toBase64,
  toHex,
  utf8,
} from "./bytes.ts";
export type { Clock, Instant } from "./clock.ts";
export { CommandError, UsageError } from "./command-error.ts";
export { NewerFormatError, rejectNewerFormat } from "./format.ts";
export { invariant, InvariantError } from "./invariant.ts";
export { parseJson } from "./json.ts";
export { CHANGE_FIELD, describeError, silentLogger, type LogFields, type Logger } from "./logger.ts";
export { quantity } from "./plural.ts";
export { QueryCache } from "./query-cache.ts";
export { randomInteger, seededRng, shuffled, type Rng } from "./rng.ts";
export { Timeouts } from "./timeouts.ts";
export * from "./deprecated.ts";
