/**
 * Runs the stages of `make test` and ends with a table of their times and one summary line:
 *
 *     node tools/run-tests/main.ts                     the stages of `make test`
 *     node tools/run-tests/main.ts full                those of `make test-full` that are due
 *     node tools/run-tests/main.ts STAGE...            only these; plan.ts lists them
 *     node tools/run-tests/main.ts scenarios:slurm     what e2e/run.ts selects by that name
 *
 * options.ts has the options. The results of `full` and `scenarios:` are recorded. A failed stage does not stop the others. With CI set,
 * a skipped test that is not listed in skips.ts is a failure.
 */
import { CACHE } from "../deb/args.ts";
import { exitCodeOf, oneFailed, sum, summaryLine, type Counts } from "./counts.ts";
import { makeRoom } from "./disk-space.ts";
import { parseOptions, type Options } from "./options.ts";
import {
  BUILDS,
  isNamedStage,
  plan,
  stageChecks,
  TEST_RELEASE,
  UsageError,
  type Check,
  type NamedStage,
  type Plan,
} from "./plan.ts";
import { report, type StageResult } from "./report.ts";
import { readResults, readSource, recordResult } from "./results.ts";
import { runInBackground, runInForeground } from "./run.ts";
import { dueChecks, runWhatFits, titleOf } from "./schedule.ts";
import { failUnexpectedSkips } from "./skips.ts";
import { listScenarios, runScenarios, runStage } from "./stages.ts";
import { listProjects, root, type Project } from "./workspace.ts";

const DIRECTORIES = { cache: CACHE, labs: process.env["CLUSTER_OS_LAB_DIR"] || "/var/lib/cluster-os-lab" };

const results: StageResult[] = [];
let options: Options;
let planned: Plan;
let projects: readonly Project[];

try {
  options = parseOptions(process.argv.slice(2), process.env);
  planned = plan(options.stages);
  const scenarios = await listScenarios(planned.selectors, options.scenarioEnv);
  // A damaged file is reported before the first scenario, not after it.
  if (scenarios.length > 0) readResults(root);
  const stages = stageChecks(planned);
  projects = stages.length > 0 ? await listProjects() : [];
  await (options.resumes ? resume([...stages, ...scenarios]) : runAll(scenarios));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  console.error(error.message);
  process.exit(2);
}

if (results.length > 0) {
  console.log(["", ...report(results, performance.now() / 1000)].join("\n"));
  process.exitCode = exitCodeOf(sum(results.map(({ counts }) => counts)));
}

async function runAll(scenarios: readonly Check[]): Promise<void> {
  const { background, foreground, exclusive } = planned;
  await Promise.all([inOrder(background, inBackground), runForeground(foreground)]);
  await inOrder(exclusive, inForeground);
  // The scenarios would test older packages, and record that under this commit.
  if (results.some(({ name, counts }) => name in BUILDS && counts.failed > 0)) return;
  await inOrder(scenarios, runCheck);
}

async function resume(checks: readonly Check[]): Promise<void> {
  const due = dueChecks(
    checks,
    readResults(root),
    options.again ? undefined : (await readSource(root)).digest,
  );
  console.log(`${due.length} of ${checks.length} checks are due.`);
  if (due.length < checks.length) console.log("The others have passed on this code. AGAIN=1 repeats them.");
  const left = await runWhatFits(due, {
    minutesLeft: () => options.minutes - performance.now() / 60_000,
    run: runCheck,
    async build(name) {
      await freeSpace(name, BUILDS[name].diskGib);
      return (await inForeground(name)).counts.failed === 0;
    },
  });
  for (const line of left) console.log(`not run: ${line}`);
  if (left.length > 0 && results.length === 0)
    throw new UsageError(`no check fits into ${options.minutes} min; raise MINUTES`);
}

async function runCheck(check: Check): Promise<void> {
  const { name, driver } = check;
  if (!options.usesRunningLab) await freeSpace(name, check.diskGib);
  const source = await readSource(root);
  const { counts, seconds } = await (isNamedStage(name) ? inForeground(name) : runScenario(check));
  if (!options.records) return;
  recordResult(root, {
    name,
    ...(driver !== undefined && { driver }),
    passed: counts.passed,
    failed: counts.failed,
    skipped: counts.skips.length,
    minutes: Math.ceil(seconds / 60),
    finishedAt: new Date().toISOString(),
    ...source,
  });
}

/** Too little space is only a warning, because `gib` is an estimate and the lab checks its own needs. */
async function freeSpace(name: string, gib: number): Promise<void> {
  const free = await makeRoom(gib, DIRECTORIES);
  if (free < gib)
    console.log(
      `warning: ${name} needs about ${gib} GiB, and only ${Math.floor(free)} are free for ${DIRECTORIES.labs}`,
    );
}

function runScenario(check: Check): Promise<StageResult> {
  const buildsRelease = options.resumes || planned.exclusive.includes("release");
  const env = {
    ...options.scenarioEnv,
    ...(check.driver !== undefined && { CLUSTER_OS_DRIVER: check.driver }),
    ...(buildsRelease && { CLUSTER_OS_RELEASE_NAME: TEST_RELEASE }),
  };
  const title = `scenarios:${titleOf(check)}`;
  console.log(`\n== ${title}`);
  return measure(title, runScenarios(runInForeground, check.name, env, options.mochaOptions));
}

/** The builds come first. The repository tests mostly wait for API servers, so they run beside the unit tests. */
async function runForeground(names: readonly NamedStage[]): Promise<void> {
  if (!names.includes("unit") || !names.includes("repository")) return inOrder(names, inForeground);
  await inOrder(
    names.filter((name) => name !== "unit" && name !== "repository"),
    inForeground,
  );
  await Promise.all([inForeground("unit"), inBackground("repository", 0)]);
}

async function inOrder<T>(items: readonly T[], start: (item: T) => Promise<unknown>): Promise<void> {
  for (const item of items) await start(item);
}

function inForeground(name: NamedStage): Promise<StageResult> {
  console.log(`\n== ${name}`);
  return measure(name, runStage(name, { projects, run: runInForeground }));
}

function inBackground(name: NamedStage, niceness = 19): Promise<StageResult> {
  const run = runInBackground(
    (output) => console.log(`\n== ${name} (in the background)\n${output}`),
    niceness,
  );
  return measure(name, runStage(name, { projects, run }));
}

/** Waits for a stage that has just started, and adds it to the report. */
async function measure(name: string, stage: Promise<Counts>): Promise<StageResult> {
  const started = performance.now();
  const outcome = await stage.catch((error: unknown) =>
    oneFailed(`${name}: ${error instanceof Error ? error.message : String(error)}`),
  );
  const counts = options.isCi ? failUnexpectedSkips(name, outcome) : outcome;
  const result = { name, counts, seconds: (performance.now() - started) / 1000 };
  console.log(`== ${name}: ${summaryLine(counts)} (${result.seconds.toFixed(1)} s)`);
  results.push(result);
  return result;
}
