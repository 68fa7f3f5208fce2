/**
 * Simulates many runs of autopilot against a model of etcd:
 *
 *     npx nx run simulator:explore-autopilot -- --seeds 10000 [--from 1] [--minutes 30]
 *     npx nx run simulator:explore-autopilot -- --seed 17    replays one run with its membership changes
 *
 * Each run has `--minutes` of faults and the same time to recover. Prints the number of actions, and the seed
 * of each run in which an action cost the quorum or the cluster did not recover. Exits with 1 if any run
 * failed.
 */
import { readArguments } from "@cluster-os/std/drivers";
import { simulateAutopilot } from "./control-plane/run.ts";

const { values } = readArguments({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "1000" },
    from: { type: "string", default: "1" },
    minutes: { type: "string", default: "30" },
  },
});
const first = Number(values.seed ?? values.from);
const count = values.seed === undefined ? Number(values.seeds) : 1;
const minutes = Number(values.minutes);
const actions: Record<string, number> = {};
let crashes = 0;
let failures = 0;
for (let seed = first; seed < first + count; seed += 1) {
  const report = simulateAutopilot({ seed, durationS: minutes * 60 });
  crashes += report.crashes;
  for (const [kind, number] of Object.entries(report.acts)) actions[kind] = (actions[kind] ?? 0) + number;
  if (values.seed !== undefined) console.log(report.trace.join("\n"));
  if (report.violations.length === 0) continue;
  failures += 1;
  console.error(`seed ${seed}: ${report.violations.join("; ")}`);
}
const done = Object.entries(actions).map(([kind, number]) => `${kind} ${number}`);
console.log(
  `${count} runs of ${minutes} + ${minutes} minutes, ${crashes} crashes, actions: ${done.join(", ")}; ${failures} failed`,
);
process.exitCode = failures === 0 ? 0 : 1;
