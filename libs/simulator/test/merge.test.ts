import { planMerge } from "@cluster-os/formation";
import { expect } from "chai";
import { simulateMerge } from "../src/index.ts";

describe("two clusters that formed separately and then meet", () => {
  const SIDES = [
    [2, 2],
    [3, 2],
  ] as const;
  const run = (isUsed: readonly [boolean, boolean]): readonly number[] =>
    SIDES.map((sides, at) => simulateMerge({ seed: 40 + at, sides, isUsed }).clusters);

  it("merge if at least one is empty", () => {
    expect(run([true, false])).to.deep.equal([1, 1]);
    expect(run([false, true])).to.deep.equal([1, 1]);
    expect(run([false, false])).to.deep.equal([1, 1]);
  }).timeout(60_000);

  it("stay separate if both are in use", () => {
    expect(run([true, true])).to.deep.equal([2, 2]);
  }).timeout(60_000);

  it("settle despite crashes, partitions and user activity", () => {
    for (const seed of [1, 2, 3, 4, 5, 6])
      expect(
        simulateMerge({
          seed,
          sides: [3, 2],
          isUsed: [seed % 2 === 0, seed % 3 === 0],
          isDisturbed: true,
        }),
      ).to.have.property("crashes");
  }).timeout(120_000);
});

describe("the merge simulation detects a planner that", () => {
  const run = (isUsed: readonly [boolean, boolean], plan: typeof planMerge) => () =>
    simulateMerge({ seed: 40, sides: [2, 2], isUsed, plan });

  it("ignores whether clusters are in use", () => {
    const plan: typeof planMerge = ({ own, others, ...rest }) =>
      planMerge({
        ...rest,
        own: { ...own, isInUse: false },
        others: others.map((other) => ({ ...other, isInUse: false })),
      });
    expect(run([true, true], plan)).to.throw("is in use and merges into another");
  });

  it("merges without the other cluster's response", () => {
    const plan: typeof planMerge = ({ others: [other] }) =>
      other ? { kind: "dissolve", into: other.clusterId } : { kind: "wait" };
    expect(run([false, false], plan)).to.throw("merged into each other");
  });

  it("never responds to a cluster that yields", () => {
    const plan: typeof planMerge = (seen) => {
      const step = planMerge(seen);
      return step.kind === "stay" ? { kind: "wait" } : step;
    };
    expect(run([true, false], plan)).to.throw("all is settled");
  });
});
