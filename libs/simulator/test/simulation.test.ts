import { expect } from "chai";
import { simulate } from "../src/index.ts";

/** Only a few for each size. Use `nx run simulator:explore` for more. */
const sizes: readonly { readonly nodes: number; readonly seeds: number }[] = [
  { nodes: 1, seeds: 2 },
  { nodes: 2, seeds: 3 },
  { nodes: 3, seeds: 6 },
  { nodes: 5, seeds: 4 },
  { nodes: 9, seeds: 1 },
];

describe("simulation runs", () => {
  for (const { nodes, seeds } of sizes) {
    it(`pass with ${nodes} nodes, seeds 1 to ${seeds}`, () => {
      for (let seed = 1; seed <= seeds; seed += 1) simulate({ seed, machines: nodes });
    }).timeout(120_000);
  }

  it("are reproducible from their seed", () => {
    const run = () => simulate({ seed: 7, machines: 3 });
    expect(run()).to.deep.equal(run());
  }).timeout(60_000);
});
