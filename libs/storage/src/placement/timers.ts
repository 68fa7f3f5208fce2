import type { Instant } from "@cluster-os/std";

/**
 * How long each of several conditions has been true, as far as this process has watched without a break. Timers are never stored, so
 * time during an API outage, an operator restart or a power cut does not count against any node.
 */
export interface Timers {
  readonly observedAt: Instant | undefined;
  readonly since: ReadonlyMap<string, Instant>;
}

export const NO_TIMERS: Timers = { observedAt: undefined, since: new Map() };

/** Starts a timer for each new fact, and drops the others. A gap of more than `maxGapMs` restarts all of them. */
export function advanceTimers(
  timers: Timers,
  facts: readonly string[],
  now: Instant,
  maxGapMs: number,
): Timers {
  const isUnbroken = timers.observedAt !== undefined && now - timers.observedAt <= maxGapMs;
  const since = facts.map((fact) => [fact, isUnbroken ? (timers.since.get(fact) ?? now) : now] as const);
  return { observedAt: now, since: new Map(since) };
}

export function hasLastedFor(timers: Timers, fact: string, durationMs: number): boolean {
  const since = timers.since.get(fact);
  return since !== undefined && (timers.observedAt ?? since) - since >= durationMs;
}
