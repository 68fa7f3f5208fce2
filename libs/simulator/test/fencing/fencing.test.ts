import { expect } from "chai";
import { simulateFencing } from "../../src/index.ts";
import { fencingMutants, MUTANTS_DURATION_S } from "./mutants.ts";

/** Only a few. Use `nx run simulator:explore-fencing` for more. */
const SEEDS = 3;

describe("a fenced service", () => {
  it(`never runs twice, and survives an API outage: seeds 1 to ${SEEDS}`, () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { violation, starts } = simulateFencing({ seed, durationS: 30 });
      expect(violation, `seed ${seed}`).to.equal(undefined);
      expect(starts, `seed ${seed}`).to.be.above(0);
    }
  }).timeout(120_000);

  it("is reproducible from its seed", () => {
    const run = () => simulateFencing({ seed: 3, durationS: 10 });
    expect(run()).to.deep.equal(run());
  }).timeout(60_000);

  it("detects each mutant with its known seed", () => {
    // Searching for new seeds takes minutes: nx run simulator:mutants.
    for (const { name, seed, variation, violation } of fencingMutants) {
      const report = simulateFencing({ seed, variation, durationS: MUTANTS_DURATION_S });
      expect(report.violation, name).to.match(violation);
    }
  }).timeout(120_000);
});
