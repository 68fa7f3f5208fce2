/**
 * Runs scenarios on a lab, as root, and leaves the counts in dist/test-results.json:
 *
 *     node --conditions=@cluster-os/source run.ts <selector>... [--list | mocha options]
 *
 * A selector is a subject (`slurm`), one scenario (`slurm/auth`) or a group of selection.ts. `--list` prints the runs as JSON instead.
 * CLUSTER_OS_DRIVER selects a driver. With CLUSTER_OS_USE_LAB, the scenarios use the running lab CLUSTER_OS_LAB.
 */
import { chooseDriver, LabError, type DriverName } from "@cluster-os/lab";
import { findObstacle, readDeclarations, runOf, type ScenarioRun } from "./catalog.ts";
import { runFiles } from "./run-files.ts";
import { candidatesOf, fileOf, findScenarios, select, SelectionError, splitArguments } from "./selection.ts";
import { currentCluster } from "./support/cluster-os.ts";

const { env } = process;
// Nx forces colors, which would end up in the output that scenarios parse.
delete env["FORCE_COLOR"];

try {
  const { selectors, options } = splitArguments(process.argv.slice(2));
  const wanted = await wantedDriver();
  if (wanted) env["CLUSTER_OS_DRIVER"] = wanted;
  const runs = await listRuns(selectors, wanted);
  const files = [...new Set(runs.map(({ name }) => fileOf(name)))];
  if (options.includes("--list")) console.log(JSON.stringify(runs));
  else
    process.exitCode = runFiles(
      files,
      ["--require=./support/scale-timeouts.ts", ...options],
      import.meta.dirname,
    );
} catch (error) {
  if (!(error instanceof SelectionError || error instanceof LabError)) throw error;
  console.error(error.message);
  process.exitCode = 2;
}

async function wantedDriver(): Promise<DriverName | undefined> {
  const { lab, driver } = currentCluster();
  const named = env["CLUSTER_OS_DRIVER"] ? driver : undefined;
  if (env["CLUSTER_OS_USE_LAB"] === undefined) return named;
  const running = await lab.driver();
  if (running === undefined)
    throw new SelectionError(`lab "${lab.name}" is down; leave out LAB to boot a new one`);
  if (named && named !== running)
    throw new SelectionError(`lab "${lab.name}" runs on ${running}, not ${named}; leave out DRIVER`);
  return running;
}

async function listRuns(
  selectors: readonly string[],
  wanted: DriverName | undefined,
): Promise<readonly ScenarioRun[]> {
  const declared = await readDeclarations(candidatesOf(selectors, findScenarios()));
  const runs: ScenarioRun[] = [];
  for (const [name, declaration] of select(selectors, declared)) {
    const obstacle = wanted && findObstacle(declaration, wanted);
    if (obstacle) console.error(`${name} is left out: ${obstacle}`);
    else runs.push(runOf(name, declaration, env));
    if (declaration.repeatOnGuests && selectors.includes("full") && !wanted)
      runs.push(runOf(name, declaration, { ...env, CLUSTER_OS_DRIVER: chooseDriver(["own-kernel"], env) }));
  }
  if (runs.length === 0)
    throw new SelectionError(`no selected scenario runs on ${wanted}; choose another driver`);
  return runs;
}
