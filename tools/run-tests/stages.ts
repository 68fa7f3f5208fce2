/** What each stage runs. */
import { rmSync } from "node:fs";
import { mkdtempDisposable } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { countsOf, isEmptyRun, ONE_PASSED, oneFailed, sum, type Counts } from "./counts.ts";
import { TEST_RELEASE, UsageError, type Check, type NamedStage } from "./plan.ts";
import type { Run } from "./run.ts";
import { resultsFile, root, toolEnv, type Project } from "./workspace.ts";

export interface StageContext {
  readonly projects: readonly Project[];
  readonly run: Run;
}

/** Its tests read the whole repository, so they are a stage of their own and never cached. */
const REPOSITORY = "@cluster-os/tools";

/** Unit tests spend about half of their time waiting for timers and servers, so more of them run than there are cores. */
const PARALLEL_PROJECTS = Math.min(availableParallelism() + 1, 8);

const STAGES: Readonly<Record<NamedStage, (context: StageContext) => Promise<Counts>>> = {
  format: ({ run }) => check(run, "prettier", ["--check", "--cache", "--cache-strategy=content", "."]),
  typecheck: ({ run }) => check(run, "nx", ["run-many", "--targets=typecheck", "--outputStyle=static"]),
  lint: ({ run }) => check(run, "nx", ["run-many", "--targets=lint", "--outputStyle=static"]),
  simulation: (context) => test(context, "simulate"),
  // ruff, mypy and pytest.
  python: ({ run }) => check(run, "nx", ["run-many", "--targets=python", "--outputStyle=static"]),
  builds: ({ run }) => check(run, "tools/deps/build.sh", []),
  unit: (context) => test(context, "test", { only: (name) => name !== REPOSITORY }),
  repository: (context) => test(context, "test", { only: (name) => name === REPOSITORY }),
  smoke: ({ run }) => runScenarios(run, "smoke"),
  mutants: (context) => test(context, "mutants"),
  "daily-seeds": (context) => test(context, "simulate-daily"),
  // Short runs of the long measurements in docs/reference/measurements.md.
  samples: (context) => test(context, "sample"),
  // Tests of single projects that boot machines or build a node's image.
  machines: (context) => test(context, "test-machines", { parallel: 1 }),
  // Two emulated machines without Kubernetes.
  vm: ({ run }) =>
    runScenarios(run, "vm/machines", { CLUSTER_OS_VM_NODES: "2", CLUSTER_OS_VM_PART: "machines" }),
  lab: ({ run }) => runScenarios(run, "lab"),
  resilience: ({ run }) => runScenarios(run, "resilience"),
  // The inputs of the subjects image, usb and netboot.
  images: ({ run }) => check(run, "make", ["image", "usb"]),
  // The input of usb/disks.
  release: ({ run }) => buildTestRelease(run),
  // The input of the subject arm64.
  "arm64-image": ({ run }) => check(run, "make", ["image", "ARCH=arm64"]),
};

export function runStage(name: NamedStage, context: StageContext): Promise<Counts> {
  return STAGES[name](context);
}

/** A check counts as one test. */
async function check(
  run: Run,
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<Counts> {
  const exitCode = await run(program, args, { env });
  return exitCode === 0 ? ONE_PASSED : oneFailed(`${[program, ...args].join(" ")} exited with ${exitCode}`);
}

/** Creates a signed release of the images in `dist`, beside the publisher's. */
export async function buildTestRelease(run: Run, dist = join(root, "dist")): Promise<Counts> {
  // After a failure, the scenarios must not pass with the release of an earlier run.
  rmSync(join(dist, TEST_RELEASE), { recursive: true, force: true });
  await using keys = await mkdtempDisposable(join(tmpdir(), "cluster-os-test-key-"));
  const key = join(keys.path, "key");
  await execa("ssh-keygen", ["-t", "ed25519", "-N", "", "-f", key]);
  // Not through make, whose command-line variables would override these.
  const env = { SIGNING_KEY: key, CLUSTER_OS_RELEASE_NAME: TEST_RELEASE };
  return await check(run, process.execPath, ["tools/release/main.ts"], env);
}

/** Runs a target in every project that has it. Nx replays cached results, including the results file. */
async function test(
  { projects, run }: StageContext,
  target: string,
  options: { readonly only?: (project: string) => boolean; readonly parallel?: number } = {},
): Promise<Counts> {
  const chosen = projects.filter(({ name, targets }) => target in targets && (options.only?.(name) ?? true));
  if (chosen.length === 0) throw new Error(`no project has the target ${target}`);
  const files = chosen.map((project) => resultsFile(project, target));
  for (const file of files) rmSync(file, { force: true });
  const parallel = Math.min(options.parallel ?? PARALLEL_PROJECTS, chosen.length);
  const exitCode = await run("nx", [
    "run-many",
    `--targets=${target}`,
    `--projects=${chosen.map(({ name }) => name).join(",")}`,
    `--parallel=${parallel}`,
    "--nxBail=false",
    `--outputStyle=${parallel === 1 ? "stream-without-prefixes" : "static"}`,
  ]);
  return countsOf(files, exitCode);
}

const E2E = join(root, "e2e");
const RUN_SCENARIOS = ["--conditions=@cluster-os/source", "run.ts"];

/** The selected scenarios, with their drivers and needs. */
export async function listScenarios(
  selectors: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<readonly Check[]> {
  if (selectors.length === 0) return [];
  const { failed, stdout, stderr } = await execa(
    process.execPath,
    [...RUN_SCENARIOS, ...selectors, "--list"],
    { cwd: E2E, env: { ...toolEnv, ...env }, reject: false },
  );
  if (failed) throw new UsageError(stderr);
  if (stderr !== "") console.log(stderr);
  return (JSON.parse(stdout) as Check[]).map((one) => ({ ...one, needs: ["builds", ...one.needs] }));
}

export async function runScenarios(
  run: Run,
  selector: string,
  env: Readonly<Record<string, string>> = {},
  mochaOptions: readonly string[] = [],
): Promise<Counts> {
  const file = join(E2E, "dist/test-results.json");
  rmSync(file, { force: true });
  const exitCode = await run(process.execPath, [...RUN_SCENARIOS, selector, ...mochaOptions], {
    cwd: E2E,
    env,
  });
  // --grep may select tests in only some of the scenarios.
  return mochaOptions.length > 0 && isEmptyRun(file) ? sum([]) : countsOf([file], exitCode);
}
