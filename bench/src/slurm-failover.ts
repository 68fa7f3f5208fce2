/**
 * How long nobody can submit a job after the machine of SLURM's controller lost its power:
 *
 *     make bench-slurm-failover     or: node --conditions=@cluster-os/source bench/src/slurm-failover.ts
 *       [--runs 10] of each row   [--default-runs 3] of native failover as it comes, which takes minutes   [--keep]   [--running]
 *
 * Four machines in a lab of its own: three control-plane servers and a worker. The controller is wished onto the worker, then onto a
 * server; each run cuts that machine's power and tries `sbatch` on another one: anew each second, as many users would, and one after the
 * other, as one user would. Then the same with SLURM's own second controller, on four machines without Cluster-OS. Prints Markdown on
 * standard output and progress on standard error; as root.
 *
 * --running measures only the lab that is up (CLUSTER_OS_LAB), wherever its controller is. With storage, accounting is on.
 */
import { availableParallelism, loadavg } from "node:os";
import { findCondition } from "@cluster-os/api";
import { Lab, labOptionsFrom, type Machine } from "@cluster-os/lab";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import { markdownTable } from "./markdown.ts";
import { failoverRow, type Failover } from "./slurm/failover.ts";
import { SlurmLab } from "./slurm/lab.ts";
import { DEFAULT_TIMEOUT_S, measureNative } from "./slurm/native.ts";
import { cutPower } from "./slurm/power-cut.ts";
import { cancelAll, submitHeld } from "./slurm/submit.ts";
import { reportOf, waitUntilHealthy } from "./storage/cluster.ts";

const NAME = "bench";
const NODES = 4;
const WELL_MS = 5 * 60_000;

/** What a native controller is set to where its users want it to be soon. */
const SHORT_TIMEOUT_S = 10;

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "10" },
    "default-runs": { type: "string", default: "3" },
    running: { type: "boolean", default: false },
    keep: { type: "boolean", default: false },
  },
});
const runs = timesOf("runs", 1);
const defaultRuns = timesOf("default-runs", 0);

const lab = new Lab(values.running ? labOptionsFrom(process.env) : { name: NAME });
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
      "the lost machine was",
      "runs (n)",
      "slurmctld runs: median (s)",
      "a new `sbatch`: median (s)",
      "longest (s)",
      "one begun at the cut, and repeated: median (s)",
      "longest (s)",
    ],
    rows,
  ),
);

async function measureOurs(): Promise<(readonly string[])[]> {
  const rows: (readonly string[])[] = [];
  try {
    const slurm = new SlurmLab(lab);
    await slurm.boot(NODES);
    for (const role of ["worker", "server"] as const) {
      const home = await slurm.machineOfRole(role);
      await slurm.prefer(home.node);
      const failovers: Failover[] = [];
      for (let run = 1; run <= runs; run += 1) {
        const failover = await loseController(slurm, home);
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
  const slurm = new SlurmLab(lab);
  const first = await lab.machine(1);
  const hasStorage = await reportOf(first).then(Boolean, () => false);
  const hasAccounting = (await first.run(["scontrol", "show", "config"])).includes(
    "accounting_storage/slurmdbd",
  );
  const canQuery = async () => (await first.exec(["sacct", "--allocations"])).exitCode === 0;
  const failovers: Failover[] = [];
  while (failovers.length < runs) {
    if (hasStorage) await waitUntilHealthy(lab);
    if (hasAccounting) await waitFor(canQuery, { what: "sacct", timeoutMs: WELL_MS, everyMs: 2000 });
    const home = await waitFor(() => slurm.controller(), {
      what: "a controller",
      timeoutMs: WELL_MS,
      everyMs: 1000,
    });
    failovers.push(await loseController(slurm, home));
    console.error(`${failovers.length} of ${runs}: ${JSON.stringify(failovers.at(-1))}`);
  }
  return failoverRow(`the controller's, with accounting ${hasAccounting ? "on" : "off"}`, failovers);
}

async function loseController(
  slurm: SlurmLab,
  home: { readonly node: string; readonly machine: Machine },
): Promise<Failover> {
  const isWell = async (): Promise<boolean> => {
    const { status } = await slurm.cluster();
    return (
      status?.activeController?.node === home.node &&
      findCondition(status.conditions, "FailoverReady")?.status === "True" &&
      status.nodes?.available === nodes &&
      // The name has to be the new controller's everywhere before it is taken away again.
      (await submitHeld(await slurm.machineBeside(home.machine)))
    );
  };
  await waitFor(isWell, {
    what: `a controller on ${home.node}, with copies`,
    timeoutMs: WELL_MS,
    everyMs: 1000,
  });
  const user = await slurm.machineBeside(home.machine);
  const submit = (): Promise<boolean> => submitHeld(user);
  const { cutAt, ...acknowledged } = await cutPower({ machine: home.machine, submit, timeoutMs: WELL_MS });
  const startedMs = (await slurm.slurmctldStartedAtMs()) - cutAt;
  await cancelAll(user);
  await home.machine.start();
  return { startedMs, ...acknowledged };
}

function timesOf(option: "runs" | "default-runs", least: number): number {
  const times = Number(values[option]);
  if (Number.isInteger(times) && times >= least) return times;
  throw new Error(`--${option} ${values[option]}: how often is a whole number from ${least} on`);
}
