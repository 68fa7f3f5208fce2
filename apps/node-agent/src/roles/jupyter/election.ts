/** Elects the node that announces cluster-os.local. It needs no API: each candidate probes the other candidates' front doors. */
import type { Instant, Timeouts } from "@cluster-os/std";

/** A node that yields is quicker than one that takes over, so that the two do not compete for the name. */
const TAKE_OVER_MS = 10_000;
const YIELD_MS = 4000;

export interface ElectionInput {
  readonly self: string;
  /** In order of precedence. Empty if this node's front door is closed. */
  readonly candidates: readonly string[];
  /** The other candidates whose front doors respond. */
  readonly reachable: readonly string[];
  readonly reachesProxy: boolean;
}

/** The first candidate that responds is elected, unless it is cut off from the rest of the cluster. */
export function isElected({ self, candidates, reachable, reachesProxy }: ElectionInput): boolean {
  const isCutOff = candidates.length > 1 && reachable.length === 0 && !reachesProxy;
  return !isCutOff && candidates.find((name) => name === self || reachable.includes(name)) === self;
}

export interface Outcome {
  readonly isElected: boolean;
  readonly since: Instant;
}

export function nextOutcome(last: Outcome | undefined, elected: boolean, now: Instant): Outcome {
  return last?.isElected === elected ? last : { isElected: elected, since: now };
}

/** An outcome takes effect once it has lasted, so a lost probe moves nothing. */
export function shouldAnnounce(
  outcome: Outcome,
  isAnnouncing: boolean,
  now: Instant,
  timeouts: Timeouts,
): boolean {
  const hasLasted = now - outcome.since >= timeouts.ms(outcome.isElected ? TAKE_OVER_MS : YIELD_MS);
  return hasLasted ? outcome.isElected : isAnnouncing;
}
