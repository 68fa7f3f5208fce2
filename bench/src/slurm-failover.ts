/**
 * Measures how long job submission is unavailable after the SLURM controller's node loses power.
 *
 *     make bench-slurm-failover     or: node --conditions=@cluster-os/source bench/src/slurm-failover.ts
 *       [--runs 10] per row   [--default-runs 3] of native failover with its default timeout (slow)   [--keep]   [--running]
 *
 * Boots its own lab of three control-plane servers and a worker. The controller is placed on the worker, then on a server. Each
 * run cuts that machine's power and runs `sbatch` on another one in two ways: a new attempt every second, as many users would,
 * and sequential retries, as one user would. It then measures SLURM's native backup controller on four machines without
 * Cluster-OS. Prints Markdown on standard output and progress on standard error. Needs root.
 *
 * --running measures only the lab that is up (CLUSTER_OS_LAB), wherever its controller is. With storage, accounting is on.
 */
import { availableParallelism, loadavg } from "node:os";
import { findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { markdownTable } from "./markdown.ts";
import { failoverRow, type Failover } from "./slurm/failover.ts";
import { SlurmLab } from "./slurm/lab.ts";
import { DEFAULT_TIMEOUT_S, measureNative } from "./slurm/native.ts";
import { cutPower } from "./slurm/power-cut.ts";
import { cancelAll, submitHeld } from "./slurm/submit.ts";
import { reportOf, waitUntilHealthy } from "./storage/cluster.ts";

const NODES = 4;
const RECOVERY_TIMEOUT_MS = 5 * 60_000;

/** The SlurmctldTimeout of a native setup that is tuned for fast failover. */
const SHORT_TIMEOUT_S = 10;

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "10" },
    "default-runs": { type: "string", default: "3" },
    running: { type: "boolean", default: false },
    keep: { type: "boolean", default: false },
  },
});
const runs = runCount("runs", 1);
const defaultRuns = runCount("default-runs", 0);

const cluster = benchCluster({ nodes: NODES, reuse: values.running });
const { lab } = cluster;
const nodes = values.running ? (await lab.machines()).length : NODES;
const rows = values.running ? [await measureRunning()] : await measureOurs();
if (!values.running) rows.push(await measureNative("native", SHORT_TIMEOUT_S, runs));
if (!values.running && defaultRuns > 0)
  rows.push(await measureNative("native", DEFAULT_TIMEOUT_S, defaultRuns));
const load = loadavg()[0]?.toFixed(1) ?? "?";
console.log(`${nodes} machines in the lab, ${availableParallelism()} cores, load ${load} at the end\n`);
console.log(
  markdownTable(
    [
      "failed node",
      "runs (n)",
      "slurmctld started: median (s)",
      "a new `sbatch`: median (s)",
      "longest (s)",
      "`sbatch` retried since the power cut: median (s)",
      "longest (s)",
    ],
    rows,
  ),
);

async function measureOurs(): Promise<(readonly string[])[]> {
  const rows: (readonly string[])[] = [];
  try {
    const slurm = new SlurmLab(cluster);
    await cluster.boot();
    for (const role of ["worker", "server"] as const) {
      const controller = await slurm.machineOfRole(role);
      await slurm.prefer(controller.node);
      const failovers: Failover[] = [];
      for (let run = 1; run <= runs; run += 1) {
        const failover = await loseController(slurm, controller);
        console.error(`${role}, ${run} of ${runs}: ${JSON.stringify(failover)}`);
        failovers.push(failover);
      }
      rows.push(failoverRow(role === "worker" ? "a worker" : "a control-plane server", failovers));
    }
  } finally {
    if (!values.keep) await lab.down();
  }
  return rows;
}

async function measureRunning(): Promise<readonly string[]> {
  const slurm = new SlurmLab(cluster);
  const first = await lab.machine(1);
  const hasStorage = await reportOf(first).then(Boolean, () => false);
  const hasAccounting = (await first.run(["scontrol", "show", "config"])).includes(
    "accounting_storage/slurmdbd",
  );
  const canQuery = async () => (await first.exec(["sacct", "--allocations"])).exitCode === 0;
  const failovers: Failover[] = [];
  while (failovers.length < runs) {
    if (hasStorage) await waitUntilHealthy(lab);
    if (hasAccounting)
      await waitFor(canQuery, { what: "sacct", timeoutMs: RECOVERY_TIMEOUT_MS, everyMs: 2000 });
    const controller = await waitFor(() => slurm.controller(), {
      what: "a controller",
      timeoutMs: RECOVERY_TIMEOUT_MS,
      everyMs: 1000,
    });
    failovers.push(await loseController(slurm, controller));
    console.error(`${failovers.length} of ${runs}: ${JSON.stringify(failovers.at(-1))}`);
  }
  return failoverRow(`the controller's, with accounting ${hasAccounting ? "on" : "off"}`, failovers);
}

async function loseController(
  slurm: SlurmLab,
  controller: { readonly node: string; readonly machine: Machine },
): Promise<Failover> {
  const isHealthy = async (): Promise<boolean> => {
    const { status } = await slurm.cluster();
    return (
      status?.activeController?.node === controller.node &&
      findCondition(status.conditions, "FailoverReady")?.status === "True" &&
      status.nodes?.available === nodes &&
      // The controller's hostname must resolve to the new controller everywhere before the next power cut.
      (await submitHeld(await slurm.otherMachine(controller.machine)))
    );
  };
  await waitFor(isHealthy, {
    what: `a controller on ${controller.node}, with replicas`,
    timeoutMs: RECOVERY_TIMEOUT_MS,
    everyMs: 1000,
  });
  const user = await slurm.otherMachine(controller.machine);
  const submit = (): Promise<boolean> => submitHeld(user);
  const { cutAt, ...acknowledged } = await cutPower({
    machine: controller.machine,
    submit,
    timeoutMs: RECOVERY_TIMEOUT_MS,
  });
  const startedMs = (await slurm.slurmctldStartedAtMs()) - cutAt;
  await cancelAll(user);
  await controller.machine.start();
  return { startedMs, ...acknowledged };
}

function runCount(option: "runs" | "default-runs", minimum: number): number {
  const count = Number(values[option]);
  if (Number.isInteger(count) && count >= minimum) return count;
  throw new Error(`--${option} must be ${minimum} or more, not "${values[option]}"`);
}
