/**
 * The cost of the pool, on one lab machine with every feature: the delay of a loan, and the slowdown of a job on all cores.
 *
 *     make bench-pool
 *
 * A second machine would run on the same cores. Prints Markdown on standard output and progress on standard error. Needs root.
 */
import { availableParallelism } from "node:os";
import type { Machine } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { waitFor } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { percentile } from "./latencies.ts";
import { markdownTable } from "./markdown.ts";

const RUNS = 3;
const CPUS = availableParallelism();
/** Times itself, so that the job's start is not included. */
const WORK = [
  "python3",
  "-c",
  `import multiprocessing, time
start = time.monotonic()
multiprocessing.Pool(${CPUS}).map(sum, [range(10 ** 9)] * ${CPUS}, 1)
print(time.monotonic() - start)`,
];
const STOP_SERVICES = `systemctl stop cluster-os-bootstrap cluster-os-node-agent kubelet containerd slurmd
/usr/lib/cluster-os-lab/pods-kill
systemctl kill --signal=STOP 'cluster-os-*.service' || true`;

const median = (values: readonly number[]): number =>
  percentile(
    values.toSorted((one, other) => one - other),
    0.5,
  );

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

function waitForEmptyQueue(machine: Machine): Promise<unknown> {
  const isEmpty = async (): Promise<boolean> => (await machine.run(["squeue", "--noheader"])) === "";
  return waitFor(isEmpty, { what: "an empty queue", timeoutMs: 300_000, everyMs: 500 });
}

/** Returns the seconds until a pod is Ready, and from its deletion until no loan is left. */
async function timePod(machine: Machine, memory: string): Promise<Record<"readyS" | "returnS", number>> {
  const image = "registry.local/pause:3.10.1";
  const spec = { containers: [{ name: "pause", image, resources: { requests: { memory } } }] };
  const readyS = await secondsOf(async () => {
    await machine.run([
      ...KUBECTL,
      "run",
      "bench",
      `--image=${image}`,
      `--overrides=${JSON.stringify({ spec })}`,
    ]);
    await machine.run([...KUBECTL, "wait", "pod/bench", "--for=condition=Ready", "--timeout=120s"]);
  });
  await machine.run([...KUBECTL, "delete", "pod/bench"]);
  return { readyS, returnS: await secondsOf(() => waitForEmptyQueue(machine)) };
}

async function repeated<T>(measure: () => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  while (results.length < RUNS) results.push(await measure());
  console.error(JSON.stringify(results));
  return results;
}

function row(name: string, values: readonly number[], baseline: readonly number[]): readonly string[] {
  const [ours, theirs] = [median(values), median(baseline)];
  return [name, ours.toFixed(1), theirs.toFixed(1), (ours / theirs).toFixed(2)];
}

const cluster = benchCluster({ nodes: 1, features: "all" });
const { lab } = cluster;
try {
  await cluster.boot();
  const machine = await lab.machine(1);
  const isHubReady = () => machine.run([...KUBECTL, "wait", "jupyterhub/default", "--for=condition=Ready"]);
  await waitFor(isHubReady, { what: "JupyterHub", timeoutMs: 900_000, everyMs: 5000 });
  await waitForEmptyQueue(machine);
  const plain = await repeated(() => timePod(machine, "0"));
  const borrowing = await repeated(() => timePod(machine, "2Gi"));
  const inJob = await repeated(() =>
    machine.run(["srun", "--chdir=/", `--cpus-per-task=${CPUS}`, ...WORK]).then(Number),
  );
  await machine.run(["sh", "-ec", STOP_SERVICES]);
  const alone = await repeated(() => machine.run(WORK).then(Number));
  await machine.kill();
  const rows = [
    row(
      "A pod is Ready: with a loan, and without",
      borrowing.map(({ readyS }) => readyS),
      plain.map(({ readyS }) => readyS),
    ),
    ["The loan is back", median(borrowing.map(({ returnS }) => returnS)).toFixed(1), "", ""],
    row(`A program on all ${CPUS} cores: as a job, and with our services stopped`, inJob, alone),
  ];
  console.log(markdownTable([`Median of ${RUNS}`, "Seconds", "Baseline", "Ratio"], rows));
} finally {
  await lab.down();
}
