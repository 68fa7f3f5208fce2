import { planIndex, Roster } from "@cluster-os/admission";
import type { Mutant } from "./mutant.ts";

/** Mutants of node admission, index allocation and revocation. */
export const admissionMutants: readonly Mutant[] = [
  {
    name: "an index is allocated without checking that it is free",
    nodes: 5,
    focus: "all",
    variation: {
      planIndex: ({ admitted }) => ({
        kind: "given",
        index: Math.max(...admitted.map(({ index }) => index)),
      }),
    },
    // The roster rejects duplicate indexes, so a node that gets a used index never joins.
    violation: /index .* belongs to|is not a member/,
    seed: 2,
  },
  {
    name: "an index is used before the API has committed it",
    nodes: 5,
    focus: "all",
    variation: {
      planIndex: (facts) => {
        const plan = planIndex(facts);
        return plan.kind === "take" ? { ...plan, kind: "given" } : plan;
      },
    },
    violation: /index .* belongs to|is not a member/,
    seed: 40,
  },
  {
    name: "a revocation is stored but not enforced",
    nodes: 5,
    focus: "all",
    variation: {},
    install: () => {
      const { isAdmitted, isRevoked } = Object.getOwnPropertyDescriptors(Roster.prototype);
      Roster.prototype.isRevoked = () => false;
      Roster.prototype.isAdmitted = function (nodeId) {
        return this.indexOf(nodeId) !== undefined || this.revocationOf(nodeId) !== undefined;
      };
      return () => void Object.defineProperties(Roster.prototype, { isAdmitted, isRevoked });
    },
    violation: /created to exclude it/,
    seed: 6,
  },
  {
    name: "an admission overrides a revocation",
    nodes: 5,
    focus: "all",
    variation: {},
    install: () => {
      const right = Object.getOwnPropertyDescriptor(Roster.prototype, "learnRevocation");
      Roster.prototype.learnRevocation = () => false;
      return () => void Object.defineProperty(Roster.prototype, "learnRevocation", right ?? {});
    },
    violation: /which was revoked|which is gone/,
    seed: 6,
  },
  {
    name: "a revocation does not rotate the ring key",
    nodes: 5,
    focus: "all",
    variation: { formationConfig: { ringFollowMs: Infinity } },
    violation: /can read what/,
    seed: 6,
  },
];
