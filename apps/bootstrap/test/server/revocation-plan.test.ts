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
    { name: "a worker", isServer: false, etcd: ["a", "b", "c"], target: "w", rejection: undefined },
    {
      name: "one of three servers",
      isServer: true,
      etcd: ["a", "b", "c"],
      target: "c",
      rejection: undefined,
    },
    {
      name: "the dead one of three",
      isServer: true,
      etcd: ["a", "b", "-c"],
      target: "c",
      rejection: undefined,
    },
    {
      name: "a healthy server next to a dead one",
      isServer: true,
      etcd: ["a", "b", "-c"],
      target: "b",
      rejection: /only 1 of 2.*Bring c back/,
    },
    { name: "one of two", isServer: true, etcd: ["a", "b"], target: "b", rejection: undefined },
    {
      name: "the healthy one of two",
      isServer: true,
      etcd: ["a", "-b"],
      target: "a",
      rejection: /only 0 of 1/,
    },
    {
      name: "the only server",
      isServer: true,
      etcd: ["a"],
      target: "a",
      rejection: /only server/,
    },
    { name: "a learner", isServer: true, etcd: ["a", "+b"], target: "b", rejection: undefined },
    {
      name: "a server that was already removed from etcd",
      isServer: true,
      etcd: ["a", "-b"],
      target: "c",
      rejection: undefined,
    },
    {
      name: "a healthy server while two of five are dead",
      isServer: true,
      etcd: ["a", "b", "c", "-d", "-e"],
      target: "c",
      rejection: /only 2 of 4.*d and e/,
    },
  ] as const;
  for (const { name, isServer, etcd, target, rejection } of table) {
    it(`${name} ${rejection === undefined ? "can be revoked" : "cannot be revoked"}`, () => {
      const result = planRevocation({ name: target, isServer, etcdMembers: members(...etcd) });
      if (rejection === undefined) expect(result).to.equal(undefined);
      else expect(result).to.match(rejection);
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
