/**
 * An MPI ping-pong between two lab machines: on the bare LAN, with `mpiNetwork: Direct`, and over the mesh.
 *
 *     make bench-mpi     or: node --conditions=@cluster-os/source bench/src/mpi.ts [--runs 5] [--keep] [--running] [--try SETTINGS]...
 *
 * The three paths take turns, so that the host's load affects them alike. Each --try adds a row for the mesh with settings that are
 * separated by semicolons: the LAN's MTU (mtu=9000), sysctls (net.ipv4.tcp_congestion_control=reno) and variables
 * (OMPI_MCA_btl_tcp_links=2). --running uses the lab that is up (CLUSTER_OS_LAB). Prints Markdown on standard output and progress on
 * standard error. Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { MPI_NETWORK_PATH, SlurmClusterSpecSchema } from "@cluster-os/api";
import { readArguments, waitFor } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { markdownTable } from "./markdown.ts";
import { barePingPong, compile, pingPong, type Pair } from "./mpi/ping-pong.ts";
import { HEADERS, mpiRows, type Sample } from "./mpi/rows.ts";
import { parseSettings, tune } from "./mpi/tuning.ts";
import { SlurmLab } from "./slurm/lab.ts";

const MESH = "CLUSTER_OS_JOB_INTERFACE=cos0";
const WAIT = { timeoutMs: 180_000, everyMs: 1000 };

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "5" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
    try: { type: "string", multiple: true, default: [] },
  },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be 1 or more, not "${values.runs}"`);
const trials = values.try.map((text) => ({ text, settings: parseSettings(text) }));

const cluster = benchCluster({ nodes: 2, reuse: values.running });
const { lab } = cluster;
const slurm = new SlurmLab(cluster);
const paths = new Map<string, readonly Sample[]>();
try {
  if (!values.running) await cluster.boot();
  const [first, second] = await lab.machines();
  if (!first || !second) throw new Error("the lab needs two machines; run: make cluster");
  await compile([first, second]);
  await comparePaths([first, second]);
  await trySettings([first, second]);
} finally {
  if (!values.keep) await cluster.down();
}
console.log(
  `Lab machines, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end, medians of ${runs} runs\n`,
);
console.log(markdownTable(HEADERS, mpiRows(paths)));

async function comparePaths(pair: Pair): Promise<void> {
  const isIdle = async () => ((await slurm.cluster()).status?.nodes?.available ?? 0) >= pair.length;
  await waitFor(isIdle, { what: "two SLURM nodes", ...WAIT });
  const before = SlurmClusterSpecSchema.parse((await slurm.cluster()).spec).mpiNetwork ?? null;
  await slurm.patch({ mpiNetwork: "Direct" });
  try {
    for (const machine of pair) {
      const isDirect = async () => (await machine.run(["cat", MPI_NETWORK_PATH])) !== "";
      await waitFor(isDirect, { what: `Direct on ${machine.name}`, ...WAIT });
    }
    for (let run = 0; run < runs; run += 1) {
      record("bare LAN", await barePingPong(pair));
      record("Direct", await pingPong(pair));
      record("Mesh", await pingPong(pair, [MESH]));
    }
  } finally {
    await slurm.patch({ mpiNetwork: before });
  }
}

async function trySettings(pair: Pair): Promise<void> {
  for (const { text, settings } of trials) {
    await using _tuned = await tune(lab, settings);
    const variables = settings.flatMap(({ kind, name, value }) =>
      kind === "variable" ? `${name}=${value}` : [],
    );
    for (let run = 0; run < runs; run += 1)
      record(`Mesh, ${text}`, await pingPong(pair, [MESH, ...variables]));
  }
}

function record(path: string, sample: Sample): void {
  paths.set(path, [...(paths.get(path) ?? []), sample]);
  console.error(`${path}: ${JSON.stringify(sample)}`);
}
