/**
 * /home with the kernel's client beside the local disk and NFS, and its stall after a power cut, on three guests.
 *
 *     make bench-home     or: node --conditions=@cluster-os/source bench/src/home.ts [--runs 3] [--only speed|stalls] [--keep] [--running]
 *
 * The guests have the default timeouts. With --running, it uses the lab that is up (CLUSTER_OS_LAB) with that lab's timeouts. Prints
 * Markdown on standard output and progress on standard error. Needs root.
 */
import { readFile } from "node:fs/promises";
import { availableParallelism, loadavg } from "node:os";
import { join } from "node:path";
import { readArguments } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { NFS_MOUNT, withNfs } from "./home/nfs.ts";
import { HEADERS, homeRows, PLACES, type HomeRun } from "./home/rows.ts";
import { STALL_HEADERS, stallRows } from "./home/stalls.ts";
import { markdownTable } from "./markdown.ts";
import { waitUntilHealthy } from "./storage/cluster.ts";
import { metadataMachine } from "./storage/roles.ts";

const DIRECTORIES = { local: "/var/tmp", nfs: NFS_MOUNT, home: "/shared" } as const;

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "3" },
    only: { type: "string" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
const count = Number(values.runs);
if (!Number.isInteger(count) || count < 1) throw new Error(`--runs must be 1 or more, not "${values.runs}"`);
if (![undefined, "speed", "stalls"].includes(values.only))
  throw new Error(`--only must be speed or stalls, not "${values.only}"`);

const cluster = benchCluster({
  nodes: 3,
  features: "storage,environments",
  capabilities: ["own-kernel"],
  up: ["--config-line", "timeoutScale: 1", "--storage-sizes", "5Gi,5Gi,5Gi"],
  reuse: values.running,
});
try {
  await cluster.boot();
  if (values.only !== "stalls") console.log(markdownTable(HEADERS, homeRows(await measureSpeed())));
  if (values.only !== "speed") console.log(markdownTable(STALL_HEADERS, await stallRows(cluster.lab)));
  console.log(
    `${cluster.driver}, ${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end`,
  );
} finally {
  if (!values.keep) await cluster.down();
}

/** The NFS server is on the metadata server's node, and the client on another. */
async function measureSpeed(): Promise<readonly HomeRun[]> {
  const machines = await waitUntilHealthy(cluster.lab);
  const server = await metadataMachine(machines);
  const client = machines.find((machine) => machine !== server) ?? server;
  const program = await readFile(join(import.meta.dirname, "home/work.sh"), "utf8");
  return withNfs(cluster, { server, client }, async () => {
    const runs: HomeRun[] = [];
    while (runs.length < count) {
      const run = { local: "", nfs: "", home: "" };
      for (const place of PLACES) {
        run[place] = await client.run([
          "bash",
          "-c",
          program,
          "work.sh",
          `${DIRECTORIES[place]}/.bench-home`,
        ]);
        console.error(`${place}: work, ms, the client's busy ms\n${run[place]}`);
      }
      runs.push(run);
    }
    return runs;
  });
}
