/**
 * Simulates many runs of a service that may run on only one node at a time, fenced by a Lease or by a quorum
 * of replicas:
 *
 *     npx nx run simulator:explore-fencing -- --seeds 10000 [--from 1] [--seconds 60]
 *     npx nx run simulator:explore-fencing -- --seed 17    replays one run with its trace
 *
 * Prints the seed of each run in which the service ran twice or did not survive an API outage. Exits with 1
 * if any run failed.
 */
import { readArguments } from "@cluster-os/std/drivers";
import { simulateFencing } from "./fencing/run.ts";

const { values } = readArguments({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "1000" },
    from: { type: "string", default: "1" },
    seconds: { type: "string", default: "60" },
  },
});
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
let starts = 0;
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  const report = simulateFencing({ seed, durationS: Number(values.seconds) });
  starts += report.starts;
  if (values.seed !== undefined) console.log(report.trace.join("\n"));
  if (report.violation === undefined) continue;
  failures += 1;
  console.error(`seed ${seed}: ${report.violation}`);
}
console.log(`${count} runs of ${values.seconds} s: the service started ${starts} times; ${failures} failed`);
process.exitCode = failures === 0 ? 0 : 1;
