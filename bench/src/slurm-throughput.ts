/**
 * Measures how replicating slurmctld's state to three nodes affects SLURM's throughput.
 *
 *     make bench-slurm-throughput     or: node --conditions=@cluster-os/source bench/src/slurm-throughput.ts
 *       [--jobs 500] per run   [--runs 4] per mode   [--rest 30] seconds of idle measurement   [--keep]
 *
 * Boots its own lab of three machines. The same slurmctld runs on the same machine in two modes: managed by node-agent, and then
 * bare, started directly with the same configuration while node-agent ignores SLURM on all machines. Each mode measures the rates
 * of job submission from another machine and of job completion. Three machines compete for a small host's CPUs, so submissions
 * are measured again with a CPU dedicated to SLURM. Prints Markdown on standard output and progress on standard error. Needs
 * root.
 */
import { availableParallelism, loadavg } from "node:os";
import { findCondition } from "@cluster-os/api";
import type { Machine } from "@cluster-os/lab";
import { delay, readArguments, waitFor } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { daemonRows, type Daemon, type Usage } from "./daemons.ts";
import { percentile } from "./latencies.ts";
import { markdownTable } from "./markdown.ts";
import { usageOf } from "./observe-daemons.ts";
import { AGENT_UNIT, startBareController, MANAGED_UNIT } from "./slurm/bare.ts";
import { SlurmLab } from "./slurm/lab.ts";
import { withDedicatedCpu } from "./slurm/dedicated-cpu.ts";
import { submitHeld, cancelAll } from "./slurm/submit.ts";
import {
  jobsPerSecond,
  CONCURRENT_SUBMISSIONS,
  waitForJobCapacity,
  submissionsPerSecond,
} from "./slurm/throughput.ts";

const NODES = 3;
const HEALTHY_TIMEOUT_MS = 5 * 60_000;
/** Running a job takes about 20 times as long as submitting it, so the completion test divides the job count by this. */
const COMPLETION_JOBS_DIVISOR = 3;

const { values } = readArguments({
  options: {
    jobs: { type: "string", default: "500" },
    runs: { type: "string", default: "4" },
    rest: { type: "string", default: "30" },
    keep: { type: "boolean", default: false },
  },
});
const jobs = Number(values.jobs);
const runs = Number(values.runs);
const idleS = Number(values.rest);

/** Rates in jobs per second. */
interface Speeds {
  /** The submission rates, sequential and concurrent. */
  readonly alone: number;
  readonly submitted: number;
  readonly through: number;
  /** The submission rates with a CPU dedicated to SLURM. */
  readonly aloneApart: number;
  readonly submittedApart: number;
}
const TITLES: Readonly<Record<keyof Speeds, string>> = {
  alone: "submitted sequentially",
  submitted: `submitted ${CONCURRENT_SUBMISSIONS} at a time`,
  through: "completed",
  aloneApart: "submitted sequentially",
  submittedApart: `submitted ${CONCURRENT_SUBMISSIONS} at a time`,
};

interface Placement {
  readonly controller: Machine;
  readonly user: Machine;
}

const cluster = benchCluster({ nodes: NODES });
const { lab } = cluster;
try {
  await cluster.boot();
  const slurm = new SlurmLab(cluster);
  const machines = await lab.machines();
  const first = await settled(slurm, machines);
  const daemons = await measureDaemons(first);
  const replicated = await measure("replicated", first.user, machines);
  await startBareController(machines, first.controller);
  await waitUntilAcceptingJobs(first.user);
  const bare = await measure("bare", first.user, machines);
  report(replicated, bare, daemons);
} finally {
  if (!values.keep) await lab.down();
}

async function measure(
  name: string,
  user: Machine,
  machines: readonly Machine[],
): Promise<readonly Speeds[]> {
  const found: Speeds[] = [];
  for (let run = 1; run <= runs; run += 1) {
    await waitForJobCapacity(user, 5 * jobs);
    const submissions = async (): Promise<readonly [number, number]> => [
      await submissionsPerSecond(user, jobs, 1),
      await submissionsPerSecond(user, jobs, CONCURRENT_SUBMISSIONS),
    ];
    const [alone, submitted] = await submissions();
    const [aloneApart, submittedApart] = await withDedicatedCpu(machines, submissions);
    const speeds = {
      alone,
      submitted,
      aloneApart,
      submittedApart,
      through: await jobsPerSecond(user, Math.ceil(jobs / COMPLETION_JOBS_DIVISOR)),
    };
    console.error(`${name}, ${run} of ${runs}: ${JSON.stringify(speeds)}`);
    found.push(speeds);
  }
  return found;
}

/** Waits until SLURM is healthy. Returns the controller's machine and another one to submit from. */
async function settled(slurm: SlurmLab, machines: readonly Machine[]): Promise<Placement> {
  let node = "";
  const isHealthy = async (): Promise<boolean> => {
    const { status } = await slurm.cluster();
    node = status?.activeController?.node ?? "";
    return (
      node !== "" &&
      findCondition(status?.conditions, "FailoverReady")?.status === "True" &&
      status?.nodes?.available === NODES
    );
  };
  await waitFor(isHealthy, {
    what: "a controller with replicas",
    timeoutMs: HEALTHY_TIMEOUT_MS,
    everyMs: 1000,
  });
  for (const controller of machines)
    if ((await controller.run(["hostname"])).trim() === node) {
      const user = await slurm.otherMachine(controller);
      await waitUntilAcceptingJobs(user);
      return { controller, user };
    }
  throw new Error(`no machine of the lab is ${node}`);
}

async function waitUntilAcceptingJobs(user: Machine): Promise<void> {
  const isIdle = async (): Promise<boolean> => {
    const { stdout } = await user.exec(["sinfo", "--noheader", "--Node", "--format=%T"]);
    const states = stdout.trim().split("\n");
    return states.length === NODES && states.every((state) => state === "idle") && (await submitHeld(user));
  };
  await waitFor(isIdle, { what: "all nodes idle", timeoutMs: HEALTHY_TIMEOUT_MS, everyMs: 1000 });
  await cancelAll(user);
}

interface Daemons {
  readonly rest: readonly Daemon[];
  readonly burst: readonly Daemon[];
  readonly burstS: number;
}

/** Measures the resource use of slurmctld and node-agent, while idle and during a burst of submissions. */
async function measureDaemons({ controller, user }: Placement): Promise<Daemons> {
  const watched = [
    { machine: controller, role: "the controller's", unit: MANAGED_UNIT },
    { machine: controller, role: "the controller's", unit: AGENT_UNIT },
    { machine: user, role: "one with a replica", unit: AGENT_UNIT },
  ];
  const sample = (): Promise<readonly Usage[]> =>
    Promise.all(
      watched.map(async ({ machine, unit }) => {
        const usage = await usageOf(machine, unit);
        if (usage === undefined) throw new Error(`${unit} does not run in ${machine.name}`);
        return usage;
      }),
    );
  const between = (before: readonly Usage[], after: readonly Usage[]): readonly Daemon[] =>
    watched.flatMap(({ role, unit }, at) => {
      const [one, other] = [before[at], after[at]];
      return one && other ? [{ machine: role, unit, before: one, after: other }] : [];
    });
  const start = await sample();
  await delay(idleS * 1000);
  const afterIdle = await sample();
  const startedAt = performance.now();
  await submissionsPerSecond(user, jobs, CONCURRENT_SUBMISSIONS);
  const burstS = (performance.now() - startedAt) / 1000;
  const burst = await sample();
  return { rest: between(start, afterIdle), burst: between(afterIdle, burst), burstS };
}

function report(
  replicated: readonly Speeds[],
  bare: readonly Speeds[],
  { rest, burst, burstS }: Daemons,
): void {
  const load = loadavg()[0]?.toFixed(1) ?? "?";
  console.log(`${NODES} machines in the lab, ${availableParallelism()} cores, load ${load} at the end\n`);
  console.log(speedTable(["alone", "submitted", "through"], replicated, bare));
  console.log("With a CPU dedicated to SLURM, and Kubernetes paused:\n");
  console.log(speedTable(["aloneApart", "submittedApart"], replicated, bare));
  const columns = ["machine", "unit", "PSS (MiB)", "RSS (MiB)", "CPU (% of a core)"];
  console.log(`Idle for ${idleS} s:\n`);
  console.log(markdownTable(columns, daemonRows(rest, idleS)));
  console.log(`While ${jobs} jobs are submitted and cancelled, for ${burstS.toFixed(1)} s:\n`);
  console.log(markdownTable(columns, daemonRows(burst, burstS)));
}

function speedTable(
  columns: readonly (keyof Speeds)[],
  replicated: readonly Speeds[],
  bare: readonly Speeds[],
): string {
  const median = (speeds: readonly Speeds[], column: keyof Speeds): number =>
    percentile(
      speeds.map((one) => one[column]).toSorted((one, other) => one - other),
      0.5,
    );
  const row = (name: string, speeds: readonly Speeds[]): readonly string[] => [
    name,
    String(speeds.length),
    ...columns.flatMap((column) => [
      median(speeds, column).toFixed(1),
      Math.min(...speeds.map((one) => one[column])).toFixed(1),
    ]),
  ];
  const ratios = columns.flatMap((column) => [
    (median(replicated, column) / median(bare, column)).toFixed(2),
    "",
  ]);
  return markdownTable(
    ["", "runs (n)", ...columns.flatMap((column) => [`${TITLES[column]}: median (1/s)`, "lowest (1/s)"])],
    [row("replicated to three nodes", replicated), row("bare", bare), ["replicated / bare", "", ...ratios]],
  );
}
