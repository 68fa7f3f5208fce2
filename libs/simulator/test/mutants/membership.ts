import type { Mutant } from "./mutant.ts";

/** Mutants of failure detection, each of which omits one part of SWIM. */
export const membershipMutants: readonly Mutant[] = [
  {
    name: "an incarnation that is not raised to refute",
    nodes: 3,
    focus: "all",
    variation: { membershipRules: { nextIncarnation: (incarnation) => incarnation } },
    violation: /does not see|other members alive|no fault was injected/,
    seed: 1,
  },
  {
    name: "an incarnation that decreases",
    nodes: 3,
    focus: "all",
    variation: { membershipRules: { nextIncarnation: (incarnation) => Math.max(0, incarnation - 1) } },
    violation: /does not see|goes back|no fault was injected/,
    seed: 1,
  },
  {
    name: "a suspicion that is not forwarded",
    nodes: 12,
    focus: "all",
    variation: { membershipRules: { isPassedOn: () => false } },
    violation: /suspected .* before they declared it failed|does not know in time/,
    seed: 21,
  },
  {
    name: "a member that is declared failed without a suspicion period",
    nodes: 8,
    focus: "all",
    variation: { membershipConfig: { suspicionMs: 0 } },
    violation: /no fault was injected/,
    seed: 3,
  },
  {
    // Both must be disabled, because a member that receives no updates requests them within seconds.
    name: "gossip updates that are neither forwarded nor requested",
    nodes: 24,
    focus: "all",
    variation: { membershipConfig: { retransmitFactor: 0 }, membershipRules: { mayCatchUp: () => false } },
    violation: /does not know in time|suspected .* before they declared it failed|does not see/,
    seed: 3,
  },
  {
    name: "stored and configured addresses that are not retried",
    nodes: 5,
    focus: "all",
    variation: { membershipRules: { mayGiveUp: () => true } },
    violation: /does not see/,
    seed: 75,
  },
  {
    name: "no replay protection",
    nodes: 3,
    focus: "all",
    variation: { membershipRules: { mayAct: () => true } },
    violation: /handles one message twice/,
    seed: 3,
  },
];
