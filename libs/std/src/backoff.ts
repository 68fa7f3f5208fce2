import type { Rng } from "./rng.ts";

export interface BackoffPolicy {
  /** Delay after the first failure, in milliseconds. */
  readonly initialMs: number;
  /** The maximum delay, in milliseconds. */
  readonly maxMs: number;
  /** The multiplier for each further failure. */
  readonly factor: number;
}

/**
 * Returns the retry delay in milliseconds after `failures` consecutive failures (1 or more). Half of the
 * delay is random, so that nodes that failed together do not retry together.
 */
export function backoffMs(policy: BackoffPolicy, failures: number, rng: Rng): number {
  const full = Math.min(policy.maxMs, policy.initialMs * policy.factor ** Math.max(0, failures - 1));
  return Math.round(full / 2 + (full / 2) * rng.fraction());
}
