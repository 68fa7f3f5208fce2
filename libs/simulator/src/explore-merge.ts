/**
 * Simulates many runs of two clusters that meet:
 *
 *     npx nx run simulator:explore-merge -- --seeds 200 [--from 1]
 *
 * Every second run adds crashes, partitions and user activity. Prints the seed and last events of each failed
 * run, and exits with 1 if there is one.
 */
import { describeError } from "@cluster-os/std";
import { readArguments } from "@cluster-os/std/drivers";
import { simulateMerge, type MergeRunReport } from "./merge/run.ts";

const { values } = readArguments({
  options: { seeds: { type: "string", default: "100" }, from: { type: "string", default: "1" } },
});
const [count, first] = [Number(values.seeds), Number(values.from)];
const reports: MergeRunReport[] = [];
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  // Each bit of the seed selects one option, so that a range of seeds covers all combinations.
  const chosen = (bit: number): boolean => (seed & (1 << bit)) !== 0;
  const sides = [chosen(3) ? 3 : 2, chosen(4) ? 3 : 2] as const;
  try {
    reports.push(simulateMerge({ seed, sides, isUsed: [chosen(1), chosen(2)], isDisturbed: chosen(0) }));
  } catch (error) {
    failures += 1;
    console.error(describeError(error));
  }
}
const settled = reports.map(({ settledMs }) => settledMs).toSorted((left, right) => left - right);
const seconds = (at: number): string =>
  ((settled[Math.floor(at * (settled.length - 1))] ?? 0) / 1_000).toFixed(0);
console.log(
  `${count} runs, ${reports.reduce((sum, { crashes }) => sum + crashes, 0)} crashes: ` +
    `${reports.filter(({ clusters }) => clusters === 1).length} ended with one cluster, ${reports.filter(({ clusters }) => clusters > 1).length} with two in use; ` +
    `settled ${seconds(0.5)} s after the last fault (median), ${seconds(1)} s (maximum); ${failures} failed`,
);
process.exitCode = failures > 0 ? 1 : 0;
