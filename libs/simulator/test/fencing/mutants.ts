import type { FencingVariation } from "../../src/index.ts";

export interface FencingMutant {
  readonly name: string;
  readonly variation: FencingVariation;
  /** The violation that one of the first 200 seeds must report. */
  readonly violation: RegExp;
  /** The seed that detected it in the last search. */
  readonly seed: number;
}

const TWICE = /the service runs on n\d and n\d/;

/** The failures need a rare coincidence, which long runs find sooner than many short ones. */
export const MUTANTS_DURATION_S = 300;

/** Variants of fencing with one injected bug each. */
export const fencingMutants: readonly FencingMutant[] = [
  {
    name: "a restarted node forgets the hold that it granted",
    variation: { rules: { quietMs: () => 0 } },
    violation: TWICE,
    seed: 3,
  },
  {
    name: "a leader measures its hold from the response instead of the request",
    variation: { rules: { heldFrom: (_sentAt, respondedAt) => respondedAt } },
    violation: TWICE,
    seed: 3,
  },
  {
    name: "clocks differ by more than the margin",
    variation: { drift: 0.4 },
    violation: TWICE,
    seed: 2,
  },
];
