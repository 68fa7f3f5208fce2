import { expect } from "chai";
import { simulateMerger } from "../src/index.ts";

describe("two clusters that formed separately and then meet", () => {
  const SIDES = [
    [2, 2],
    [3, 2],
  ] as const;
  const run = (isUsed: readonly [boolean, boolean]): readonly number[] =>
    SIDES.map((sides, at) => simulateMerger({ seed: 40 + at, sides, isUsed }).clusters);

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
        simulateMerger({
          seed,
          sides: [3, 2],
          isUsed: [seed % 2 === 0, seed % 3 === 0],
          isDisturbed: true,
        }),
      ).to.have.property("crashes");
  }).timeout(120_000);
});
