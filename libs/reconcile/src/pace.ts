import { backoffMs, type Rng } from "@cluster-os/std";

/**
 * How a loop counts its period. "pause" counts from the end of a pass, so slow passes leave the CPU to others.
 * "interval" counts from the start of a pass, so a heartbeat keeps its rate however long each pass takes.
 */
export type Pacing = "pause" | "interval";

export interface Pace {
  readonly pacing: Pacing;
  /** The period in milliseconds. */
  readonly everyMs: number;
  /** How long the last pass took, in milliseconds. */
  readonly tookMs: number;
  /** Consecutive failed passes. */
  readonly failures: number;
}

const FIRST_RETRY_MS = 500;
const LONGEST_RETRY_MS = 10_000;

/** Milliseconds until the next pass. Failed passes are retried with backoff, which never exceeds an interval. */
export function pauseMs({ pacing, everyMs, tookMs, failures }: Pace, rng: Rng): number {
  if (failures === 0) return pacing === "pause" ? everyMs : Math.max(0, everyMs - tookMs);
  const maxMs = pacing === "pause" ? LONGEST_RETRY_MS : everyMs;
  return Math.min(maxMs, backoffMs({ initialMs: FIRST_RETRY_MS, maxMs, factor: 2 }, failures, rng));
}
