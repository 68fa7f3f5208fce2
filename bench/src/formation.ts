/**
 * Measures how long new machines take to form a cluster, and the idle resource use of the Cluster-OS daemons afterwards.
 *
 *     make bench-formation     or: node --conditions=@cluster-os/source bench/src/formation.ts [--nodes N] [--rest SECONDS] [--keep]
 *
 * Prints Markdown on standard output and progress on standard error. Needs root. Boots its own lab, and removes it afterwards
 * unless --keep is set.
 */
import { availableParallelism, loadavg } from "node:os";
import { delay, readArguments } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { daemonRows, type Daemon } from "./daemons.ts";
import { markdownTable } from "./markdown.ts";
import { usageOf } from "./observe-daemons.ts";
import { parseSteps, stepRows } from "./steps.ts";

const UNITS = [
  "cluster-os-bootstrap",
  "cluster-os-node-agent",
  "cluster-os-wireguard",
  "cluster-os-balancer",
];

const { values } = readArguments({
  options: {
    nodes: { type: "string", default: "3" },
    rest: { type: "string", default: "30" },
    keep: { type: "boolean", default: false },
  },
});
const nodes = Number(values.nodes);
const idleS = Number(values.rest);

const cluster = benchCluster({ nodes });
const { lab } = cluster;
try {
  const output = await cluster.boot();
  const daemons = await measureIdle();
  const load = loadavg()[0]?.toFixed(1) ?? "?";
  console.log(`${nodes} machines in the lab, ${availableParallelism()} cores, load ${load} at the end\n`);
  console.log(
    markdownTable(["step", "first (s)", "last (s)", "machines"], stepRows(parseSteps(output), nodes)),
  );
  console.log(
    markdownTable(
      ["machine", "daemon", "PSS (MiB)", "RSS (MiB)", "CPU (% of a core)"],
      daemonRows(daemons, idleS),
    ),
  );
} finally {
  if (!values.keep) await lab.down();
}

/** Samples each daemon twice, `idleS` seconds apart, while the cluster is idle. */
async function measureIdle(): Promise<readonly Daemon[]> {
  const before = await sample();
  console.error(`measuring the idle cluster for ${idleS} s`);
  await delay(idleS * 1000);
  const after = await sample();
  return before.flatMap(({ machine, unit, usage }, index) => {
    const later = after[index]?.usage;
    return usage === undefined || later === undefined ? [] : [{ machine, unit, before: usage, after: later }];
  });
}

async function sample() {
  const machines = await lab.machines();
  return Promise.all(
    machines.flatMap((machine) =>
      UNITS.map(async (unit) => ({ machine: machine.name, unit, usage: await usageOf(machine, unit) })),
    ),
  );
}
