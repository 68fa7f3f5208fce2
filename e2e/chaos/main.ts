/**
 * Injects random faults into a lab, and checks after each round that nothing was lost:
 *
 *     main.ts --seed N --minutes N [--nodes N] [--hub] [--report FILE]
 *
 * Exits with 1 after the first round with a violation, and saves the journals in dist/logs. Removes the lab at the end, unless
 * CLUSTER_OS_KEEP_LAB is set.
 */
import { writeFile } from "node:fs/promises";
import type { Lab } from "@cluster-os/lab";
import { Cluster } from "@cluster-os/lab-cluster";
import { describeError } from "@cluster-os/std";
import { readArguments } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { create, currentCluster, LAB, must, useCluster } from "../support/cluster-os.ts";
import { MINUTE_MS, saveJournals, SLOW_NODES, waitForValue } from "../support/scenario.ts";
import { addUser } from "../support/users.ts";
import { Borrowers } from "./borrowers.ts";
import { HOME_USER, HomeWriter } from "./home-writer.ts";
import { identityOf } from "./invariants.ts";
import { JobOutputs } from "./job-outputs.ts";
import { useDurableSubmissions } from "./jobs.ts";
import { log } from "./log.ts";
import { POLL_MS, RECOVERY_TIMEOUT_MS, waitForRecovery } from "./recovery.ts";
import { failuresOf, renderRun, type Results, type RoundResult } from "./report.ts";
import { runRound } from "./round.ts";
import { drawRounds } from "./schedule.ts";
import { Snapshots } from "./snapshots.ts";
import { StatusWatch } from "./status-watch.ts";
import { NAMESPACE, Writer } from "./writer.ts";

/** Short enough that a worker replaces a failed server in some rounds. */
const GRACE = "40s";
/** One slow round must not pass as a whole run. On guests, the second round cuts the power of all nodes. */
const MIN_ROUNDS = 2;

interface RunOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly minutes: number;
}

const { values } = readArguments({
  options: {
    seed: { type: "string", default: "1" },
    minutes: { type: "string", default: "30" },
    nodes: { type: "string" },
    hub: { type: "boolean", default: false },
    report: { type: "string" },
  },
});
const hasOwnKernel = new Cluster({ nodes: 3 }).has("own-kernel");
const [seed, minutes] = [Number(values.seed), Number(values.minutes)];
const nodes = Number(values.nodes ?? (hasOwnKernel ? 3 : 5));
if (!Number.isSafeInteger(seed) || !(minutes > 0) || !(nodes >= 3))
  throw new Error("invalid arguments: --seed must be an integer, --minutes above 0, and --nodes at least 3");

process.exitCode = await run({ seed, minutes, nodes });

async function run(options: RunOptions): Promise<number> {
  const { stdout: commit } = await execa("git", ["rev-parse", "--short", "HEAD"], {
    cwd: import.meta.dirname,
  });
  let hasPassed = false;
  try {
    const results = await runRounds(await boot(options.nodes), options);
    const report = renderRun({
      ...options,
      commit,
      ...(hasOwnKernel && { guestDriver: currentCluster().driver }),
      ...results,
    });
    console.log(report);
    if (values.report !== undefined) await writeFile(values.report, report);
    hasPassed = failuresOf(results).length === 0;
    return hasPassed ? 0 : 1;
  } finally {
    if (!hasPassed) await saveJournals("chaos");
    if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await must(["down"]);
  }
}

/** Boots a healthy cluster with shared storage and one user. */
async function boot(nodeCount: number): Promise<Lab> {
  log(`booting ${nodeCount} nodes`);
  const cluster = new Cluster({
    name: LAB,
    nodes: nodeCount,
    features: values.hub ? "all" : "storage",
    ...SLOW_NODES,
    waits: { ...SLOW_NODES.waits, atLeastMs: RECOVERY_TIMEOUT_MS, everyMs: POLL_MS },
  });
  await useCluster(cluster).boot("--max-servers", "3", "--failed-server-grace", GRACE);
  const { lab } = cluster;
  await waitForRecovery(lab);
  await create({ apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
  await addUser(lab, HOME_USER, await lab.machines());
  await useDurableSubmissions(lab);
  return lab;
}

async function runRounds(lab: Lab, { seed, nodes, minutes }: RunOptions): Promise<Results> {
  const identity = await waitForValue("the cluster's status", () => identityOf(nodes));
  log("starting a pod on a loan on each node");
  const borrowers = await Borrowers.prepare();
  const writer = new Writer(await lab.machines());
  const home = await HomeWriter.prepare(await lab.machines());
  const snapshots = new Snapshots(home.tally);
  // Jobs do not flush ceph-fuse.
  const outputs = hasOwnKernel ? new JobOutputs() : undefined;
  const status = new StatusWatch(await lab.machines(), { hasHub: values.hub });
  const context = { lab, identity, writer, home, status, borrowers, snapshots, outputs, jobs: [] };
  const untilMs = performance.now() + minutes * MINUTE_MS;
  const stopping = new AbortController();
  const writing = Promise.all([writer.run(stopping.signal), home.run(stopping.signal)]);
  status.start(stopping.signal);
  const rounds: RoundResult[] = [];
  try {
    for (const round of drawRounds(seed, nodes, { startsWithPowerCuts: hasOwnKernel })) {
      const result = await runRound(round, context);
      rounds.push(result);
      if (result.violations.length > 0) return { rounds };
      if (rounds.length >= MIN_ROUNDS && performance.now() > untilMs) break;
    }
  } finally {
    stopping.abort();
    await writing;
  }
  log("reading every file of every snapshot");
  const finalCheck = await snapshots
    .check(await lab.machine(1), "all")
    .catch((error: unknown) => ({ snapshots: 0, files: 0, violations: [describeError(error)] }));
  return { rounds, finalCheck };
}
