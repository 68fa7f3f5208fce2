import { expect } from "chai";
import { isVoteNeeded, planRevocation } from "../../src/server/revocation/plan.ts";

/** Builds etcd members from a short notation: "a" is a healthy voter, "-a" an unhealthy one, and "+a" a learner. */
function members(...specs: readonly string[]) {
  return specs.map((spec) => ({
    id: spec,
    name: spec.replace(/^[-+]/, ""),
    healthy: !spec.startsWith("-"),
    address: "",
    isLearner: spec.startsWith("+"),
  }));
}

describe("planRevocation", () => {
  const table = [
    { name: "a worker", isServer: false, etcd: ["a", "b", "c"], target: "w", refusal: undefined },
    { name: "one of three servers", isServer: true, etcd: ["a", "b", "c"], target: "c", refusal: undefined },
    {
      name: "the dead one of three",
      isServer: true,
      etcd: ["a", "b", "-c"],
      target: "c",
      refusal: undefined,
    },
    {
      name: "a healthy server next to a dead one",
      isServer: true,
      etcd: ["a", "b", "-c"],
      target: "b",
      refusal: /only 1 of 2.*Bring c back/,
    },
    { name: "one of two", isServer: true, etcd: ["a", "b"], target: "b", refusal: undefined },
    {
      name: "the healthy one of two",
      isServer: true,
      etcd: ["a", "-b"],
      target: "a",
      refusal: /only 0 of 1/,
    },
    {
      name: "the only server",
      isServer: true,
      etcd: ["a"],
      target: "a",
      refusal: /only server/,
    },
    { name: "a learner", isServer: true, etcd: ["a", "+b"], target: "b", refusal: undefined },
    {
      name: "a server that was already removed from etcd",
      isServer: true,
      etcd: ["a", "-b"],
      target: "c",
      refusal: undefined,
    },
    {
      name: "a healthy server while two of five are dead",
      isServer: true,
      etcd: ["a", "b", "c", "-d", "-e"],
      target: "c",
      refusal: /only 2 of 4.*d and e/,
    },
  ] as const;
  for (const { name, isServer, etcd, target, refusal } of table) {
    it(`${name} ${refusal === undefined ? "can be revoked" : "cannot be revoked"}`, () => {
      const result = planRevocation({ name: target, isServer, etcdMembers: members(...etcd) });
      if (refusal === undefined) expect(result).to.equal(undefined);
      else expect(result).to.match(refusal);
    });
  }
});

describe("isVoteNeeded", () => {
  const table = [
    ["a b", true],
    ["a b +c", true],
    ["a b c -d", true],
    ["a b c", false],
    ["a -b c", false],
    ["a +b", false],
    ["a c", false],
  ] as const;
  for (const [etcd, isNeeded] of table) {
    it(`the vote of b among ${etcd}: ${isNeeded}`, () => {
      expect(isVoteNeeded("b", members(...etcd.split(" ")))).to.equal(isNeeded);
    });
  }
});
