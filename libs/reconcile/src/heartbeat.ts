import type { Instant } from "@cluster-os/std";

/**
 * An observation of a value that its writer changes regularly, such as the renewal time of a lease.
 * `changedAt` uses the observer's clock, so clocks of different nodes are never compared.
 */
export interface ObservedValue {
  readonly value: string | undefined;
  readonly changedAt: Instant;
  /** Whether this observer has seen a change, and not just the initial value. */
  readonly hasChanged: boolean;
}

/** Updates the observation with the current value. */
export function observeValue(
  previous: ObservedValue | undefined,
  value: string | undefined,
  now: Instant,
): ObservedValue {
  if (!previous) return { value, changedAt: now, hasChanged: false };
  return previous.value === value ? previous : { value, changedAt: now, hasChanged: true };
}

/** Whether the value has not changed for longer than `durationMs`, by the observer's clock. */
export function isUnchangedFor(observed: ObservedValue, durationMs: number, now: Instant): boolean {
  return now - observed.changedAt > durationMs;
}

/**
 * The state of a heartbeat. It is "never" if none was written, and "unjudged" until it was observed for long
 * enough.
 */
export type Heartbeat = "fresh" | "expired" | "never" | "unjudged";

/**
 * Evaluates a heartbeat. The first value observed has an unknown age, so it is neither fresh nor expired at
 * first.
 */
export function evaluateHeartbeat(observed: ObservedValue, durationMs: number, now: Instant): Heartbeat {
  if (observed.value === undefined) return "never";
  if (isUnchangedFor(observed, durationMs, now)) return "expired";
  return observed.hasChanged ? "fresh" : "unjudged";
}
