import { expect } from "chai";
import { newest, nextReplicas, type Choice, type ReplicaReport, type SetChange } from "../src/index.ts";

const SET = ["a", "b", "c"];

function report(
  replica: string,
  at?: readonly [number, number],
  lost?: readonly [number, number],
): ReplicaReport {
  return {
    replica,
    promised: at?.[0] ?? 0,
    ...(at ? { position: { epoch: at[0], sequence: at[1] }, replicas: SET } : {}),
    ...(lost ? { lost: { epoch: lost[0], sequence: lost[1] } } : {}),
  };
}

function short(choice: Choice): string {
  if (choice.kind === "waiting") return choice.reason;
  if (choice.kind === "empty") return "empty";
  return `${choice.position.epoch}/${choice.position.sequence} of ${choice.holders.join(" ")}`;
}

describe("newest", () => {
  const table: { name: string; reports: readonly ReplicaReport[]; expected: string }[] = [
    {
      name: "chooses all replicas if they are equal",
      reports: SET.map((id) => report(id, [1, 4])),
      expected: "1/4 of a b c",
    },
    {
      name: "compares epochs first",
      reports: [report("a", [1, 9]), report("b", [2, 3])],
      expected: "2/3 of b",
    },
    {
      name: "compares sequences within an epoch",
      reports: [report("a", [2, 9]), report("b", [2, 3])],
      expected: "2/9 of a",
    },
    {
      name: "waits if only one of three has reported",
      reports: [report("a", [2, 9])],
      expected: "1 of 3 replicas are available, 2 are needed; no response from b, c",
    },
    {
      name: "ignores replicas outside the set",
      reports: [report("a", [2, 9]), report("x")],
      expected: "1 of 3 replicas are available, 2 are needed; no response from b, c",
    },
    {
      name: "reports empty if a majority has no snapshot",
      reports: [report("a"), report("b")],
      expected: "empty",
    },
    {
      name: "prefers any snapshot to none",
      reports: [report("a"), report("b", [1, 1])],
      expected: "1/1 of b",
    },
    {
      name: "does not count a replica that lost a newer snapshot",
      reports: [report("a", [1, 3], [1, 4]), report("b", [1, 3])],
      expected:
        "1 of 3 replicas are available, 2 are needed; no response from c; a has lost its snapshot 1/4",
    },
    {
      name: "counts a replica whose lost snapshot another replica has",
      reports: [report("a", [1, 3], [1, 4]), report("b", [1, 4])],
      expected: "1/4 of b",
    },
    {
      name: "decides with two intact replicas and a damaged third",
      reports: [report("a", [1, 3], [1, 4]), report("b", [1, 3]), report("c", [1, 3])],
      expected: "1/3 of a b c",
    },
  ];
  for (const { name, reports, expected } of table) {
    it(name, () => {
      expect(short(newest(reports, SET))).to.equal(expected);
    });
  }

  it("requires a majority of the set in the newest snapshot, not of the caller's set", () => {
    const grown = { ...report("a", [1, 3]), replicas: ["a", "d", "e"] };
    expect(short(newest([grown, report("b", [1, 2]), report("c", [1, 2])], SET))).to.contain(
      "no response from d, e",
    );
    expect(short(newest([grown, report("d")], SET))).to.equal("1/3 of a");
  });
});

describe("the next replica set", () => {
  const table: (SetChange & { name: string; expected: readonly string[] | undefined })[] = [
    {
      name: "is undefined if the set is as desired",
      now: SET,
      wish: SET,
      leader: "a",
      current: SET,
      expected: undefined,
    },
    {
      name: "adds a replica that has caught up",
      now: SET,
      wish: [...SET, "d"],
      leader: "a",
      current: ["a", "b", "d"],
      expected: [...SET, "d"],
    },
    {
      name: "does not add a lagging replica",
      now: SET,
      wish: [...SET, "d"],
      leader: "a",
      current: SET,
      expected: undefined,
    },
    {
      name: "removes a replica once its replacement has joined",
      now: [...SET, "d"],
      wish: ["a", "b", "d"],
      leader: "a",
      current: ["a", "b", "d"],
      expected: ["a", "b", "d"],
    },
    {
      name: "retains a replica until its replacement has joined",
      now: SET,
      wish: ["a", "b", "d"],
      leader: "a",
      current: SET,
      expected: undefined,
    },
    {
      name: "removes a lagging replica first",
      now: ["a", "b", "c", "d", "e"],
      wish: ["a", "b", "c"],
      leader: "a",
      current: ["a", "b", "c", "d"],
      expected: ["a", "b", "c", "d"],
    },
    {
      name: "retains a replica that the majority needs",
      now: SET,
      wish: ["a", "c"],
      leader: "a",
      current: ["a", "b"],
      expected: undefined,
    },
    {
      name: "retains the leader",
      now: SET,
      wish: ["b", "c"],
      leader: "a",
      current: SET,
      expected: undefined,
    },
    {
      name: "removes the failed replica from a set of two",
      now: ["a", "b"],
      wish: ["a"],
      leader: "a",
      current: ["a"],
      expected: ["a"],
    },
  ];
  for (const { name, expected, ...change } of table) {
    it(name, () => {
      expect(nextReplicas(change)).to.deep.equal(expected);
    });
  }
});
