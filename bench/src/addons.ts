/**
 * The cost of the Kubernetes add-ons on three lab machines: memory per node, and the time from power-on until all nodes are Ready.
 *
 *     make bench-addons     or: node --conditions=@cluster-os/source bench/src/addons.ts [--runs 3] [--keep] [--running]
 *
 * Each run boots two new clusters, one without the add-ons' image and one with it. With --running, it only reads the memory of the lab
 * that is up (CLUSTER_OS_LAB), and changes nothing. Prints Markdown on standard output and progress on standard error. Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { readArguments } from "@cluster-os/std/drivers";
import { bootS, useAddons } from "./addons/cluster.ts";
import { measureMemory } from "./addons/memory.ts";
import { BOOT_HEADERS, bootRows, MEMORY_HEADERS, memoryRows, type BootTiming } from "./addons/rows.ts";
import { benchCluster } from "./cluster.ts";
import { markdownTable } from "./markdown.ts";

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "3" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
const count = Number(values.runs);
if (!Number.isInteger(count) || count < 1) throw new Error(`--runs must be 1 or more, not "${values.runs}"`);

const cluster = benchCluster({
  nodes: 3,
  reuse: values.running,
  // Each node imports its own images, so that one of them can be deleted first.
  env: { CLUSTER_OS_LAB_SHARE_IMAGES: "0" },
});
const { lab } = cluster;
const timings: BootTiming[] = [];
try {
  if (!values.running) {
    while (timings.length < count) {
      timings.push({ withoutS: await bootS(cluster, "without"), withS: await bootS(cluster, "with") });
      console.error(`run ${timings.length} of ${count}: ${JSON.stringify(timings.at(-1))}`);
    }
    await useAddons(cluster);
  }
  const memory = await measureMemory(await lab.machines());
  console.log(`Lab machines, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end\n`);
  console.log(markdownTable(MEMORY_HEADERS, memoryRows(memory)));
  if (timings.length > 0) console.log(markdownTable(BOOT_HEADERS, bootRows(timings)));
} finally {
  if (!values.keep) await cluster.down();
}
