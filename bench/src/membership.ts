/**
 * Measures the false positives and detection times of the production membership protocol, in simulated time.
 *
 *     make bench-membership     or: node --conditions=@cluster-os/source bench/src/membership.ts
 *       [--seconds 1000000] simulated node-seconds in each cell   [--members 32]
 *       [--rows 1,2,3,4,5,6,7] of the false-positive table; a million node-seconds of one row take 15 minutes on three threads
 *       [--runs 10] [--sizes 20,50,100,300] for the timings       [--jobs 2] threads
 *
 * Prints Markdown on standard output and progress on standard error. Each cell is seeded, so results are reproducible.
 */
import { availableParallelism } from "node:os";
import { isMainThread, parentPort } from "node:worker_threads";
import { readArguments } from "@cluster-os/std/drivers";
import { markdownTable } from "./markdown.ts";
import { VARIANTS, SCENARIOS } from "./membership/scenarios.ts";
import { countFalsePositives, type FalsePositives } from "./membership/false-positives.ts";
import { Pool } from "./membership/pool.ts";
import { falsePositiveRows, timeRows } from "./membership/rows.ts";
import { measureTimes, type Times } from "./membership/times.ts";

type Task =
  | {
      readonly kind: "deaths";
      readonly scenario: number;
      readonly variant: number;
      readonly members: number;
      readonly nodeSeconds: number;
    }
  | { readonly kind: "times"; readonly members: number; readonly seed: number };

const SEED = 1;

if (isMainThread) await bench();
else parentPort?.on("message", (task: Task) => parentPort?.postMessage(run(task)));

function run(task: Task): FalsePositives | Times {
  if (task.kind === "times") return measureTimes(task.seed, task.members);
  const [scenario, variant] = [SCENARIOS[task.scenario], VARIANTS[task.variant]];
  if (!scenario || !variant) throw new RangeError("there is no such cell");
  return countFalsePositives({ ...task, seed: SEED, scenario, variant });
}

async function bench(): Promise<void> {
  const { values } = readArguments({
    options: {
      seconds: { type: "string", default: "1000000" },
      members: { type: "string", default: "32" },
      rows: { type: "string", default: SCENARIOS.map((_, at) => at + 1).join() },
      runs: { type: "string", default: "10" },
      sizes: { type: "string", default: "20,50,100,300" },
      jobs: { type: "string", default: String(availableParallelism()) },
    },
  });
  const members = Number(values.members);
  const nodeSeconds = Number(values.seconds);
  const runs = Number(values.runs);
  const [rows, sizes] = [numbersIn(values.rows), numbersIn(values.sizes)];
  const unknownRow = rows.find((row) => !SCENARIOS[row - 1]);
  if (unknownRow !== undefined)
    throw new RangeError(`--rows: there is no row ${unknownRow}, only 1 to ${SCENARIOS.length}`);
  const pool = new Pool(new URL(import.meta.url), Number(values.jobs));
  try {
    if (nodeSeconds > 0)
      await reportFalsePositives(
        pool,
        rows.map((row) => row - 1),
        members,
        nodeSeconds,
      );
    if (runs > 0) await reportTimes(pool, sizes, runs);
  } finally {
    await pool.close();
  }
}

function numbersIn(list: string): readonly number[] {
  return list
    .split(",")
    .filter((number) => number !== "")
    .map(Number);
}

async function reportFalsePositives(
  pool: Pool,
  scenarios: readonly number[],
  members: number,
  nodeSeconds: number,
): Promise<void> {
  const cells = await Promise.all(
    scenarios.map((scenario) =>
      Promise.all(
        VARIANTS.map((_, variant) =>
          countCell(pool, { kind: "deaths", scenario, variant, members, nodeSeconds }),
        ),
      ),
    ),
  );
  console.log(`False positives in ${nodeSeconds} simulated node-seconds of ${members} members:\n`);
  const headers = ["", ...VARIANTS.map(({ name }) => name), "reduction from plain SWIM (times)"];
  console.log(
    markdownTable(
      headers,
      falsePositiveRows(
        scenarios.flatMap((scenario) => SCENARIOS[scenario] ?? []),
        cells,
      ),
    ),
  );
}

/** Prints each cell as soon as it is computed, so that an interrupted run still yields results. */
async function countCell(pool: Pool, task: Extract<Task, { kind: "deaths" }>): Promise<FalsePositives> {
  const counted = await pool.run<FalsePositives>(task);
  const { deaths, reports } = counted;
  const names = `${SCENARIOS[task.scenario]?.name}; ${VARIANTS[task.variant]?.name}`;
  console.error(`${names}: ${deaths} false positives (${reports} reports)`);
  return counted;
}

async function reportTimes(pool: Pool, sizes: readonly number[], runs: number): Promise<void> {
  const times = await Promise.all(
    sizes.map((size) =>
      Promise.all(
        Array.from({ length: runs }, (_, at) =>
          pool.run<Times>({ kind: "times", members: size, seed: at + 1 }),
        ),
      ),
    ),
  );
  console.log(`In virtual time, ${runs} runs of each size:\n`);
  const headers = [
    "members (1)",
    "convergence: median (s)",
    "longest (s)",
    "failure detected: median (s)",
    "longest (s)",
  ];
  console.log(markdownTable(headers, timeRows(sizes, times)));
}
