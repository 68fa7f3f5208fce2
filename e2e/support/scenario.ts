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

/** Boots so many bare machines in place of whatever the lab had, and waits until all are Ready. `options` are those of `cluster-os up`. */
export async function bootAnew(machines: number, ...options: readonly string[]): Promise<string> {
  await must(["down"]);
  return must(["up", "--nodes", String(machines), "--timeout", "780", ...options]);
}

/**
 * For a scenario's `after`: ends its machines, unless `CLUSTER_OS_KEEP_LAB` keeps them to be looked at. Where a test or a `before` has failed, their
 * journals are kept in `dist/logs`: what fails seldom has to be understood from that one time.
 */
export async function endLab(this: Mocha.Context): Promise<void> {
  // Thousands of jobs leave 60,000 files: two minutes of removing on a busy host whose disk discards each block as it is freed.
  this.timeout(5 * MINUTE_MS);
  const suite = this.test?.parent;
  if (suite && hasFailure(suite)) await keepJournals(suite);
  if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await must(["down"]);
}

/** A `before` hook for tests that remove the machines themselves: saves the journals first if an earlier test of the file failed. */
export async function keepJournalsIfFailed(this: Mocha.Context): Promise<void> {
  let suite = this.test?.parent;
  while (suite?.parent && !suite.parent.root) suite = suite.parent;
  if (suite && hasFailedTest(suite)) await keepJournals(suite);
}

function hasFailedTest({ tests, suites }: Mocha.Suite): boolean {
  return tests.some((test) => test.isFailed()) || suites.some(hasFailedTest);
}

function hasFailure({ tests, suites }: Mocha.Suite): boolean {
  // A test whose `before` has failed never begins, and has no state; one that is skipped is pending.
  const hasNotPassed = (test: Mocha.Test): boolean => !test.isPassed() && !test.isPending();
  return tests.some(hasNotPassed) || suites.some(hasFailure);
}

function keepJournals({ file = "scenario" }: Mocha.Suite): Promise<void> {
  return saveJournals(`${basename(dirname(file))}-${basename(file, ".test.ts")}`);
}

/** Saves the machines' journals in `dist/logs`. It never throws, because the caller must still remove the machines. */
export async function saveJournals(scenario: string): Promise<void> {
  const folder = join(LOGS, `${scenario}-${Math.round(Date.now() / 1000)}`);
  try {
    const machines = await new Lab({ name: LAB }).machines();
    if (machines.length === 0) return;
    await mkdir(folder, { recursive: true });
    for (const machine of machines)
      await writeFile(
        join(folder, `${machine.name}.log`),
        (await machine.logs({ stdout: "capture" })).stdout,
      );
    console.log(`    the machines' journals are in ${folder}`);
  } catch (error) {
    console.log(`    not all journals could be kept in ${folder}: ${describeError(error)}`);
  }
}

let leastTimeoutMs = 0;
let everyMs = 500;

/**
 * Gives every wait at least this long, for a scenario whose cluster keeps the host busy and that asserts no durations. `pauseMs` is the
 * time between two checks.
 */
export function waitAtLeast(timeoutMs: number, pauseMs = 500): void {
  leastTimeoutMs = timeoutMs;
  everyMs = pauseMs;
}

/** Waits for a condition of the cluster, and prints how long that took. */
export async function timed(
  what: string,
  condition: () => Promise<boolean>,
  timeoutMs = 2 * MINUTE_MS,
): Promise<void> {
  const started = performance.now();
  await waitFor(condition, { what, timeoutMs: Math.max(timeoutMs, leastTimeoutMs), everyMs });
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

/** Waits until `read` returns a value instead of throwing or returning undefined. The caller then asserts on that first answer. */
export function answerOf<T>(what: string, read: () => Promise<T | undefined>): Promise<T> {
  return waitFor(read, { what, timeoutMs: Math.max(MINUTE_MS, leastTimeoutMs), everyMs });
}
