import { mkdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { Lab } from "@cluster-os/lab";
import { describeError } from "@cluster-os/std";
import { waitFor } from "@cluster-os/std/drivers";
import { LAB, must } from "./cluster-os.ts";

export const MINUTE_MS = 60_000;

const LOGS = join(import.meta.dirname, "../../dist/logs");

/**
 * Options of `cluster-os up` for a cluster with feature packages. On two cores each node gets half a core, and with the default timeouts
 * the operators lose their Leases and restart, which adds more load.
 */
export const SLOW_NODES = ["--config-line", "timeoutScale: 3"] as const;

/** Replaces the lab's machines with new bare ones, and waits until all are Ready. `options` go to `cluster-os up`. */
export async function bootFreshLab(machines: number, ...options: readonly string[]): Promise<string> {
  await must(["down"]);
  return must(["up", "--nodes", String(machines), "--timeout", "780", ...options]);
}

/**
 * A scenario's `after` hook: removes the machines, unless `CLUSTER_OS_KEEP_LAB` is set. If a test or a `before` hook failed, it
 * first saves the journals in `dist/logs`, because a rare failure has to be diagnosed from a single run.
 */
export async function tearDownLab(this: Mocha.Context): Promise<void> {
  // Thousands of jobs leave 60,000 files. Removing them takes two minutes on a busy host whose disk discards every freed block.
  this.timeout(5 * MINUTE_MS);
  const suite = this.test?.parent;
  if (suite && hasFailure(suite)) await saveSuiteJournals(suite);
  if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await must(["down"]);
}

/** A `before` hook for tests that remove the machines themselves: saves the journals first if an earlier test of the file failed. */
export async function keepJournalsIfFailed(this: Mocha.Context): Promise<void> {
  let suite = this.test?.parent;
  while (suite?.parent && !suite.parent.root) suite = suite.parent;
  if (suite && hasFailedTest(suite)) await saveSuiteJournals(suite);
}

function hasFailedTest({ tests, suites }: Mocha.Suite): boolean {
  return tests.some((test) => test.isFailed()) || suites.some(hasFailedTest);
}

function hasFailure({ tests, suites }: Mocha.Suite): boolean {
  // A test whose `before` hook failed never starts and has no state. A skipped test is pending.
  const hasNotPassed = (test: Mocha.Test): boolean => !test.isPassed() && !test.isPending();
  return tests.some(hasNotPassed) || suites.some(hasFailure);
}

function saveSuiteJournals({ file = "scenario" }: Mocha.Suite): Promise<void> {
  return saveJournals(`${basename(dirname(file))}-${basename(file, ".test.ts")}`);
}

/** Saves the machines' journals in `dist/logs`. It never throws, because the caller must still remove the machines. */
export async function saveJournals(scenario: string): Promise<void> {
  const directory = join(LOGS, `${scenario}-${Math.round(Date.now() / 1000)}`);
  try {
    const machines = await new Lab({ name: LAB }).machines();
    if (machines.length === 0) return;
    await mkdir(directory, { recursive: true });
    for (const machine of machines)
      await writeFile(
        join(directory, `${machine.name}.log`),
        (await machine.logs({ stdout: "capture" })).stdout,
      );
    console.log(`    the machines' journals are in ${directory}`);
  } catch (error) {
    console.log(`    not all journals could be saved in ${directory}: ${describeError(error)}`);
  }
}

let minTimeoutMs = 0;
let everyMs = 500;

/**
 * Gives every wait at least this long, for a scenario whose cluster keeps the host busy and that asserts no durations. `pauseMs` is the
 * time between two checks.
 */
export function waitAtLeast(timeoutMs: number, pauseMs = 500): void {
  minTimeoutMs = timeoutMs;
  everyMs = pauseMs;
}

/** Waits for a condition of the cluster, and prints how long that took. */
export async function timed(
  what: string,
  condition: () => Promise<boolean>,
  timeoutMs = 2 * MINUTE_MS,
): Promise<void> {
  const started = performance.now();
  await waitFor(condition, { what, timeoutMs: Math.max(timeoutMs, minTimeoutMs), everyMs });
  console.log(`        (${what}: ${((performance.now() - started) / 1000).toFixed(1)} s)`);
}

/** Repeats a check until it no longer throws, and prints how long that took. A timeout reports the check's last failure. */
export async function eventually(
  what: string,
  check: () => Promise<unknown>,
  timeoutMs = MINUTE_MS,
): Promise<void> {
  await timed(what, () => check().then(() => true), timeoutMs);
}

/** Waits until `read` returns a value instead of throwing or returning undefined. The caller then asserts on that first value. */
export function waitForValue<T>(what: string, read: () => Promise<T | undefined>): Promise<T> {
  return waitFor(read, { what, timeoutMs: Math.max(MINUTE_MS, minTimeoutMs), everyMs });
}
