/**
 * The shared /home on three lab machines: time until it is usable, speed, memory, and the stall after a power cut.
 *
 *     make bench-storage     or: node --conditions=@cluster-os/source bench/src/storage.ts [--runs 3] [--keep] [--running]
 *
 * Each run boots a new cluster. With --running, all runs use the lab that is up (CLUSTER_OS_LAB), and the time until /home is usable
 * is not measured; its nodes lose power one at a time. Prints Markdown on standard output and progress on standard error. Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { readArguments } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { markdownTable } from "./markdown.ts";
import { boot, waitUntilHealthy } from "./storage/cluster.ts";
import { largestMemoryMib } from "./storage/memory.ts";
import { metadataMachine } from "./storage/roles.ts";
import { HEADERS, storageRows, type StorageRun } from "./storage/rows.ts";
import { measureSpeed } from "./storage/speed.ts";
import { measureStalls } from "./storage/stall.ts";

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "3" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
const count = Number(values.runs);
if (!Number.isInteger(count) || count < 1) throw new Error(`--runs must be 1 or more, not "${values.runs}"`);

const cluster = benchCluster({ nodes: 3, features: "storage", reuse: values.running });
const { lab } = cluster;
const runs: StorageRun[] = [];
try {
  while (runs.length < count) {
    const usableS = values.running ? undefined : await boot(cluster);
    const machines = await waitUntilHealthy(lab);
    const speed = await measureSpeed(machines);
    // After the speed test, when the caches are full.
    const memoryMib = await largestMemoryMib(machines);
    // The loss of the active metadata server is the worst case.
    const metadata = await metadataMachine(machines);
    const others = machines.filter((machine) => machine !== metadata);
    runs.push({ usableS, ...speed, memoryMib, stallS: Math.max(...(await measureStalls(metadata, others))) });
    console.error(`run ${runs.length} of ${count}: ${JSON.stringify(runs.at(-1))}`);
  }
} finally {
  if (!values.keep) await cluster.down();
}
console.log(
  `Lab machines with ceph-fuse, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end\n`,
);
console.log(markdownTable(HEADERS, storageRows(runs)));
