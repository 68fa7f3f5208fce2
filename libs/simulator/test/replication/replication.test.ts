import { expect } from "chai";
import { simulateReplication } from "../../src/index.ts";
import { replicationMutants } from "./mutants.ts";

/** Only a few. Use `nx run simulator:explore-replication` for more. */
const SEEDS = 6;

describe("a replicated directory", () => {
  it(`loses no acknowledged data, and converges: seeds 1 to ${SEEDS}`, () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { violation } = simulateReplication({ seed, durationS: 20 });
      expect(violation, `seed ${seed}`).to.equal(undefined);
    }
  }).timeout(120_000);

  it("is reproducible from its seed", () => {
    const run = () => simulateReplication({ seed: 3, durationS: 10 });
    expect(run()).to.deep.equal(run());
  }).timeout(60_000);

  it("detects each mutant with its known seed", () => {
    // Searching for new seeds takes minutes: nx run simulator:mutants.
    for (const { name, seed, variation, violation } of replicationMutants) {
      const report = simulateReplication({ seed, variation });
      expect(report.violation, name).to.match(violation);
    }
  }).timeout(120_000);
});
