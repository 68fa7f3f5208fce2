import { expect } from "chai";
import { simulateFencing, simulateReplication } from "../../src/index.ts";
import { fencingMutants, MUTANTS_DURATION_S } from "../fencing/mutants.ts";
import { replicationMutants } from "./mutants.ts";

const MAX_SEEDS = 200;
const MINUTES = 60_000;
const caught: [string, number, string][] = [];

const cases = [
  ...replicationMutants.map((mutant) => ({ ...mutant, durationS: 40, run: simulateReplication })),
  ...fencingMutants.map((mutant) => ({ ...mutant, durationS: MUTANTS_DURATION_S, run: simulateFencing })),
];

describe("detects broken replication:", () => {
  for (const { name, variation, violation, seed: known, durationS, run } of cases) {
    it(name, () => {
      const seeds = [known, ...Array.from({ length: MAX_SEEDS }, (_, at) => at + 1)];
      for (const seed of seeds) {
        const report = run({ seed, variation, durationS });
        if (report.violation === undefined || !violation.test(report.violation)) continue;
        caught.push([name, seed, report.violation]);
        return;
      }
      expect.fail(`none of ${MAX_SEEDS} runs detects it`);
    }).timeout(20 * MINUTES);
  }

  after(() => {
    const width = Math.max(...cases.map(({ name }) => name.length));
    for (const [name, seed, reason] of caught)
      console.log(`    ${name.padEnd(width)}  seed ${String(seed).padStart(3)}  ${reason}`);
  });
});
