import { mkdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { Cluster, type ClusterSpec } from "@cluster-os/lab-cluster";
import { describeError } from "@cluster-os/std";
import { waitFor as waitUnscaled } from "@cluster-os/std/drivers";
import type { Declaration } from "../declaration.ts";
import { currentCluster, LAB, useCluster } from "./cluster-os.ts";
import { hasFailure } from "./has-failure.ts";

export const MINUTE_MS = 60_000;

const LOGS = join(import.meta.dirname, "../../dist/logs");

/**
 * For a cluster with feature packages. On two cores each node gets half a core. With the default timeouts, the operators lose their
 * Leases and restart, and the API can be unavailable for a minute at any time.
 */
export const SLOW_NODES = {
  timeoutScale: 3,
  waits: { atLeastMs: 2 * MINUTE_MS, everyMs: 1500, outageMs: 4 * MINUTE_MS },
} as const;

/** The declarations of the files that this process has loaded. */
export const declarations: Declaration[] = [];

/** Declares a file's scenario, and returns its cluster. Call it once, before `describe`. */
export function scenario(declaration: Declaration): Cluster;
export function scenario<T extends Cluster>(declaration: Declaration, Kind: new (spec: ClusterSpec) => T): T;
export function scenario(
  declaration: Declaration,
  Kind: new (spec: ClusterSpec) => Cluster = Cluster,
): Cluster {
  declarations.push(declaration);
  return useCluster(
    new Kind({ ...declaration, name: LAB, reuse: process.env["CLUSTER_OS_USE_LAB"] !== undefined }),
  );
}

/**
 * A scenario's `after` hook: removes the machines, unless `CLUSTER_OS_KEEP_LAB` is set. If a test or a hook failed, it
 * first saves the journals in `dist/logs`, because a rare failure has to be diagnosed from a single run.
 */
export async function tearDownLab(this: Mocha.Context): Promise<void> {
  // Thousands of jobs leave 60,000 files. Removing them takes two minutes on a busy host whose disk discards every freed block.
  this.timeout(5 * MINUTE_MS);
  const suite = this.test?.parent;
  if (suite && hasFailure(suite)) await saveSuiteJournals(suite);
  if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await currentCluster().down();
}

/** A `before` hook for tests that remove the machines themselves: saves the journals first if an earlier test of the file failed. */
export async function keepJournalsIfFailed(this: Mocha.Context): Promise<void> {
  let suite = this.test?.parent;
  while (suite?.parent && !suite.parent.root) suite = suite.parent;
  if (suite && hasFailure(suite)) await saveSuiteJournals(suite);
}

function saveSuiteJournals({ file = "scenario" }: Mocha.Suite): Promise<void> {
  return saveJournals(`${basename(dirname(file))}-${basename(file, ".test.ts")}`);
}

/** Saves the machines' journals in `dist/logs`. It never throws, because the caller must still remove the machines. */
export async function saveJournals(scenario: string): Promise<void> {
  const directory = join(LOGS, `${scenario}-${Math.round(Date.now() / 1000)}`);
  try {
    const machines = await currentCluster().lab.machines();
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

export const timed: Cluster["timed"] = (...args) => currentCluster().timed(...args);
export const eventually: Cluster["eventually"] = (...args) => currentCluster().eventually(...args);
export const waitForValue: Cluster["waitForValue"] = (...args) => currentCluster().waitForValue(...args);

/** For a wait with its own limit and pace, which only the driver lengthens. */
export const waitFor: typeof waitUnscaled = (check, options) =>
  waitUnscaled(check, { ...options, timeoutMs: options.timeoutMs * currentCluster().slowness });
