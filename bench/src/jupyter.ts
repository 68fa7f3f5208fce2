/**
 * JupyterHub on three lab machines: the time from "Start" to the first executed cell, beside the same server started directly, and
 * the memory of hub and proxy.
 *
 *     make bench-jupyter     or: node --conditions=@cluster-os/source bench/src/jupyter.ts [--runs 5] [--keep] [--running]
 *
 * With --running, it uses the lab that is up (CLUSTER_OS_LAB) and adds a user to it. Prints Markdown on standard output and progress
 * on standard error. Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { readArguments } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { logIn } from "./jupyter/login.ts";
import { hubMemoryMib } from "./jupyter/memory.ts";
import { HEADERS, jupyterRows, type JupyterRun } from "./jupyter/rows.ts";
import { directJobS, directPodS, throughHubS } from "./jupyter/starts.ts";
import { markdownTable } from "./markdown.ts";

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "5" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
const count = Number(values.runs);
if (!Number.isInteger(count) || count < 1) throw new Error(`--runs must be 1 or more, not "${values.runs}"`);

const cluster = benchCluster({ nodes: 3, features: "jupyter", timeoutScale: 3, reuse: values.running });
const { lab } = cluster;
const runs: JupyterRun[] = [];
try {
  if (!values.running) await cluster.boot();
  const machine = await lab.machine(1);
  const user = await logIn(cluster, machine);
  // The first server reads the tree from disk and creates files in the home.
  await throughHubS(user, "pod");
  while (runs.length < count) {
    runs.push({
      pod: { hubS: await throughHubS(user, "pod"), directS: await directPodS(machine, user.name) },
      job: { hubS: await throughHubS(user, "slurm"), directS: await directJobS(machine, user.name) },
      memoryMib: await hubMemoryMib(await lab.machines()),
    });
    console.error(`run ${runs.length} of ${count}: ${JSON.stringify(runs.at(-1))}`);
  }
} finally {
  if (!values.keep) await cluster.down();
}
console.log(`Lab machines, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end\n`);
console.log(markdownTable(HEADERS, jupyterRows(runs)));
