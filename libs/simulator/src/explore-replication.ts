/**
 * Simulates many runs of a replicated directory:
 *
 *     npx nx run simulator:explore-replication -- --seeds 10000 [--from 1] [--seconds 40]
 *     npx nx run simulator:explore-replication -- --seed 17    replays one run with its trace
 *
 * Prints the seed of each run in which acknowledged data was lost, a directory mixed two snapshots, an epoch
 * decreased, or the replicas did not converge. Exits with 1 if any run failed.
 */
import { readArguments } from "@cluster-os/std/drivers";
import { simulateReplication } from "./replication/run.ts";

const { values } = readArguments({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "1000" },
    from: { type: "string", default: "1" },
    seconds: { type: "string", default: "40" },
  },
});
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
let acknowledgements = 0;
let takeovers = 0;
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  const report = simulateReplication({ seed, durationS: Number(values.seconds) });
  acknowledgements += report.acknowledgements;
  takeovers += report.takeovers;
  if (values.seed !== undefined) console.log(report.trace.join("\n"));
  if (report.violation === undefined) continue;
  failures += 1;
  console.error(`seed ${seed}: ${report.violation}`);
}
console.log(
  `${count} runs of ${values.seconds} s: ${acknowledgements} acknowledged snapshots, ${takeovers} takeovers; ${failures} failed`,
);
process.exitCode = failures === 0 ? 0 : 1;
