/**
 * Injects random faults into a lab, and checks after each round that nothing was lost:
 *
 *     main.ts --seed N --minutes N --nodes N [--report FILE]
 *
 * Exits with 1 after the first round with a violation, and saves the journals in dist/logs. Removes the lab at the end, unless
 * CLUSTER_OS_KEEP_LAB is set.
 */
import { writeFile } from "node:fs/promises";
import { Lab } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { delay, readArguments, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { LAB, must } from "../support/cluster-os.ts";
import { bootFreshLab, MINUTE_MS, saveJournals, SLOW_NODES, waitAtLeast } from "../support/scenario.ts";
import { addUser } from "../support/users.ts";
import { inject } from "./faults.ts";
import { HOME_USER, HomeWriter } from "./home-writer.ts";
import { identityOf, submitJob, violations, findProblem, type Identity } from "./invariants.ts";
import { renderRun, type RoundResult } from "./report.ts";
import { describeFault, drawRounds, type Round } from "./schedule.ts";
import { NAMESPACE, Writer } from "./writer.ts";

/** Short enough that a worker replaces a failed server in some rounds. */
const GRACE = "40s";
const RECOVERY_TIMEOUT_MS = 12 * MINUTE_MS;
const STEADY_MS = 20_000;

const { values } = readArguments({
  options: {
    seed: { type: "string", default: "1" },
    minutes: { type: "string", default: "30" },
    nodes: { type: "string", default: "5" },
    report: { type: "string" },
  },
});
const [seed, minutes, machines] = [values.seed, values.minutes, values.nodes].map(Number);
if (!Number.isSafeInteger(seed) || !(Number(minutes) > 0) || !(Number(machines) >= 3))
  throw new Error("invalid arguments: --seed must be an integer, --minutes above 0, and --nodes at least 3");

process.exitCode = await run(seed as number, minutes as number, machines as number);

async function run(seed: number, minutes: number, machines: number): Promise<number> {
  let hasPassed = false;
  try {
    const rounds = await runRounds({ seed, machines, minutes });
    const { stdout: commit } = await execa("git", ["rev-parse", "--short", "HEAD"], {
      cwd: import.meta.dirname,
    });
    const report = renderRun({ seed, machines, minutes, commit, rounds });
    if (values.report !== undefined) await writeFile(values.report, report);
    console.log(report);
    hasPassed = rounds.every(({ violations }) => violations.length === 0);
    return hasPassed ? 0 : 1;
  } finally {
    if (!hasPassed) await saveJournals("chaos");
    if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await must(["down"]);
  }
}

/** Boots a healthy cluster with shared storage and one user. */
async function boot(machines: number): Promise<Lab> {
  log(`booting ${machines} machines`);
  const options = ["--features", "storage", "--max-servers", "3", "--failed-server-grace", GRACE];
  await bootFreshLab(machines, ...options, ...SLOW_NODES);
  const lab = new Lab({ name: LAB });
  await waitUntilHealthy(lab);
  await must(["kubectl", "create", "namespace", NAMESPACE]);
  waitAtLeast(RECOVERY_TIMEOUT_MS, 2_000);
  await addUser(lab, HOME_USER, await lab.machines());
  return lab;
}

interface RunOptions {
  readonly seed: number;
  readonly machines: number;
  readonly minutes: number;
}

async function runRounds({ seed, machines, minutes }: RunOptions): Promise<readonly RoundResult[]> {
  const lab = await boot(machines);
  const untilMs = performance.now() + minutes * MINUTE_MS;
  const identity = await identityOf(machines);
  const writer = new Writer(lab);
  const home = await HomeWriter.prepare(await lab.machines());
  const stopping = new AbortController();
  const writing = Promise.all([writer.run(stopping.signal), home.run(stopping.signal)]);
  const jobs: string[] = [];
  const rounds: RoundResult[] = [];
  try {
    for (const round of drawRounds(seed, machines)) {
      const result = await runRound(round, { lab, identity, writer, home, jobs });
      rounds.push(result);
      if (performance.now() > untilMs || result.violations.length > 0) break;
    }
  } finally {
    stopping.abort();
    await writing;
  }
  return rounds;
}

interface RoundContext {
  readonly lab: Lab;
  readonly identity: Identity;
  readonly writer: Writer;
  readonly home: HomeWriter;
  /** The IDs of held jobs, one per round. None may ever disappear. */
  readonly jobs: string[];
}

async function runRound(
  round: Round,
  { lab, identity, writer, home, jobs }: RoundContext,
): Promise<RoundResult> {
  const faults: string[] = [];
  const takeWrites = (): Pick<RoundResult, "writes" | "homeWrites"> => ({
    writes: writer.tally.take(performance.now()),
    homeWrites: home.tally.take(performance.now()),
  });
  try {
    jobs.push(await submitJob());
    // SLURM saves an acknowledged job within this time (docs/failure-modes.md).
    await delay(10_000);
    await applyFaults(lab, round, faults);
    const endedAt = performance.now();
    const recoveryMs = (await waitUntilHealthy(lab)) - endedAt;
    const found = [
      ...(await checkInvariants(() =>
        violations(lab, identity, { writes: writer.tally.acknowledged(), jobs }),
      )),
      ...(await home.violations(round.number)),
    ];
    log(
      `round ${round.number}: recovered in ${(recoveryMs / 1000).toFixed(0)} s; ${found.join("; ") || "no violations"}`,
    );
    return { round, faults, ...takeWrites(), recoveryMs, violations: found };
  } catch (error) {
    log(`round ${round.number} failed: ${describeError(error)}`);
    return { round, faults, ...takeWrites(), violations: [describeError(error)] };
  }
}

/** Injects the faults of a round, and ends them after its duration or an error. */
async function applyFaults(
  lab: Lab,
  { number, faults, heldS }: Round,
  descriptions: string[],
): Promise<void> {
  const undos: (() => Promise<void>)[] = [];
  try {
    for (const fault of faults) {
      const { isHit, undo } = await inject(lab, fault);
      undos.unshift(undo);
      descriptions.push(`${describeFault(fault)}${isHit ? "" : " (skipped: not running)"}`);
      log(`round ${number}: ${descriptions.at(-1)}`);
    }
    await delay(heldS * 1000);
  } finally {
    const results = await Promise.allSettled(undos.map((undo) => undo()));
    for (const one of results)
      if (one.status === "rejected") log(`round ${number}: cannot end a fault: ${describeError(one.reason)}`);
  }
}

/** Returns the time since which the cluster is healthy. It must stay so for a while, because a failure takes seconds to be detected. */
async function waitUntilHealthy(lab: Lab): Promise<number> {
  let problem: string | undefined;
  let since: number | undefined;
  const isHealthy = async (): Promise<boolean> => {
    const checkedAt = performance.now();
    problem = await findProblem(lab).catch((error: unknown) => String(error));
    since = problem === undefined ? (since ?? checkedAt) : undefined;
    return since !== undefined && performance.now() - since >= STEADY_MS;
  };
  const options = { what: "a healthy cluster", timeoutMs: RECOVERY_TIMEOUT_MS, everyMs: 2_000 };
  await waitFor(isHealthy, options).catch(() => {
    const reason = problem ?? `it has been healthy for less than ${STEADY_MS / 1000} s`;
    throw new Error(
      `the cluster did not become healthy within ${RECOVERY_TIMEOUT_MS / MINUTE_MS} min: ${reason}`,
    );
  });
  return since ?? performance.now();
}

/** Repeats the check while it throws, for example because the API does not respond. */
function checkInvariants(check: () => Promise<readonly string[]>): Promise<readonly string[]> {
  return waitFor(check, { what: "the check of the invariants", timeoutMs: 3 * MINUTE_MS, everyMs: 2_000 });
}

function log(message: string): void {
  console.log(`${new Date().toISOString().slice(11, 19)}  ${message}`);
}
