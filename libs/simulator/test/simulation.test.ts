import { expect } from "chai";
import { simulate } from "../src/index.ts";

/** Only a few for each size. Use `nx run simulator:explore` for more. */
const sizes: readonly { readonly machines: number; readonly seeds: number }[] = [
  { machines: 1, seeds: 2 },
  { machines: 2, seeds: 3 },
  { machines: 3, seeds: 6 },
  { machines: 5, seeds: 4 },
  { machines: 9, seeds: 1 },
];

describe("simulation runs", () => {
  for (const { machines, seeds } of sizes) {
    it(`pass with ${machines} nodes, seeds 1 to ${seeds}`, () => {
      for (let seed = 1; seed <= seeds; seed += 1) simulate({ seed, machines });
    }).timeout(120_000);
  }

  it("are reproducible from their seed", () => {
    const run = () => simulate({ seed: 7, machines: 3 });
    expect(run()).to.deep.equal(run());
  }).timeout(60_000);
});
