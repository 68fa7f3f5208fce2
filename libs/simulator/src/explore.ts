/**
 * Simulates many runs of formation and membership, and reports their timing:
 *
 *     npx nx run simulator:explore -- --seeds 1000 --nodes 50 [--from 1] [--focus all|genesis|epochs]
 *       [--jobs 2] [--within 60]
 *     npx nx run simulator:explore -- --seed 17 --nodes 50    replays one run
 *
 * Each job is a thread with its own share of the seeds. No run starts after `--within` seconds. For a failed
 * run, prints the cause, the last events, and the seed and commit that reproduce it, and exits with 1.
 */
import { execFileSync } from "node:child_process";
import { availableParallelism } from "node:os";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { describeError } from "@cluster-os/std";
import { readArguments } from "@cluster-os/std/drivers";
import type { Focus } from "./faults.ts";
import type { Outcome } from "./options.ts";
import { simulate } from "./simulation.ts";

interface Share {
  readonly seeds: readonly number[];
  readonly nodeCount: number;
  readonly focus: Focus;
  /** No run starts later than this after the job's start. */
  readonly withinMs: number;
}

type Report =
  { readonly seed: number; readonly outcome: Outcome } | { readonly seed: number; readonly failure: string };

/** Messages are short-lived, so a large young generation makes garbage collection rare. */
const WORKER_LIMITS = { maxYoungGenerationSizeMb: 128 };
/** Progress is printed after this many runs. */
const PROGRESS_EVERY = 50;
const FOCUSES: readonly Focus[] = ["all", "genesis", "epochs"];

if (isMainThread) await explore();
else work(workerData as Share);

function work({ seeds, nodeCount, focus, withinMs }: Share): void {
  const startedAt = performance.now();
  for (const seed of seeds) {
    if (performance.now() - startedAt > withinMs) return;
    parentPort?.postMessage(runOne(seed, nodeCount, focus));
  }
}

function runOne(seed: number, nodeCount: number, focus: Focus): Report {
  try {
    return { seed, outcome: simulate({ seed, machines: nodeCount, focus }) };
  } catch (error) {
    return { seed, failure: describeError(error) };
  }
}

async function explore(): Promise<void> {
  const { values } = readArguments({
    options: {
      seed: { type: "string" },
      seeds: { type: "string", default: "100" },
      nodes: { type: "string", default: "5" },
      from: { type: "string", default: "1" },
      focus: { type: "string", default: "all" },
      jobs: { type: "string", default: String(availableParallelism()) },
      within: { type: "string" },
    },
  });
  const only = values.seed ?? process.env["SIM_SEED"];
  const nodeCount = wholeNumber("--nodes", values.nodes);
  const from = wholeNumber("--seed", only ?? values.from);
  const count = only === undefined ? wholeNumber("--seeds", values.seeds) : 1;
  const jobs = Math.min(count, wholeNumber("--jobs", values.jobs));
  const withinMs = values.within === undefined ? Infinity : 1_000 * wholeNumber("--within", values.within);
  const focus = FOCUSES.find((name) => name === values.focus);
  if (!focus) throw new RangeError(`--focus must be one of ${FOCUSES.join(", ")}`);

  const startedAt = performance.now();
  const reports: Report[] = [];
  const take = (report: Report): void => {
    reports.push(report);
    if ("failure" in report) printFailure(report, nodeCount, focus);
    if (reports.length % PROGRESS_EVERY === 0 && reports.length < count)
      console.error(
        `${reports.length} of ${count}, ${reports.filter((one) => "failure" in one).length} failed`,
      );
  };
  const seeds = Array.from({ length: count }, (_, at) => from + at);
  const shares = Array.from({ length: jobs }, (_, job) => seeds.filter((_, at) => at % jobs === job));
  await Promise.all(shares.map((share) => runShare({ seeds: share, nodeCount, focus, withinMs }, take)));
  if (reports.length < count) console.log(`the time was up after ${reports.length} of ${count} seeds`);
  console.log(summary(reports, nodeCount, jobs, (performance.now() - startedAt) / 1_000));
  process.exitCode = reports.length > 0 && reports.every((report) => "outcome" in report) ? 0 : 1;
}

function runShare(share: Share, take: (report: Report) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const worker = new Worker(new URL(import.meta.url), { workerData: share, resourceLimits: WORKER_LIMITS });
    worker.on("message", take);
    worker.on("error", reject);
    worker.on("exit", (code) => (code === 0 ? resolve() : reject(new Error(`a job exited with ${code}`))));
  });
}

function printFailure({ seed, failure }: { seed: number; failure: string }, nodeCount: number, focus: Focus) {
  console.error(failure);
  console.error(
    `replay: npx nx run simulator:explore -- --seed ${seed} --nodes ${nodeCount} --focus ${focus}   (commit ${commit()})\n`,
  );
}

function summary(reports: readonly Report[], nodeCount: number, jobs: number, seconds: number): string {
  const outcomes = reports.flatMap((report) => ("outcome" in report ? [report.outcome] : []));
  const count = (is: (outcome: Outcome) => boolean): number => outcomes.filter(is).length;
  const inSeconds = (name: "durationMs" | "convergedMs" | "wellMs"): number[] =>
    outcomes.map((outcome) => outcome[name] / 1_000);
  const [durations, convergences, recoveries] = [
    inSeconds("durationMs"),
    inSeconds("convergedMs"),
    inSeconds("wellMs"),
  ];
  return [
    `${reports.length} runs of ${nodeCount} nodes in ${seconds.toFixed(1)} s by ${jobs} jobs: ` +
      `${(reports.length / seconds).toFixed(2)} runs/s, ${cpuSeconds(reports.length)} s of CPU time each`,
    `virtual seconds: median ${quantile(durations, 0.5)}; members agreed after the last fault: ` +
      `median ${quantile(convergences, 0.5)}, 99 % ${quantile(convergences, 0.99)}, longest ${quantile(convergences, 1)}`,
    `cluster healthy: median ${quantile(recoveries, 0.5)}, 99 % ${quantile(recoveries, 0.99)}, longest ${quantile(recoveries, 1)}`,
    `${count(({ epochs }) => epochs > 1)} went past epoch 0, ${count(({ clusters }) => clusters > 1)} created more than one ` +
      `cluster (no expected size was configured), ${count(({ needsPerson }) => needsPerson)} need an administrator, ` +
      `${reports.length - outcomes.length} failed`,
  ].join("\n");
}

/** Returns the CPU time per run, which depends little on the host's other load. */
function cpuSeconds(runs: number): string {
  const { user, system } = process.cpuUsage();
  return ((user + system) / 1_000_000 / runs).toFixed(2);
}

function quantile(values: number[], share: number): string {
  const sorted = [...values].sort((left, right) => left - right);
  return (sorted[Math.ceil(share * (sorted.length - 1))] ?? 0).toFixed(0);
}

function commit(): string {
  try {
    return execFileSync("git", ["describe", "--always", "--dirty", "--abbrev=12"], {
      encoding: "utf8",
    }).trim();
  } catch {
    return "unknown";
  }
}

function wholeNumber(option: string, text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1)
    throw new RangeError(`${option} must be a positive integer, not ${text}`);
  return number;
}
