/**
 * Software environments on three lab machines: the import time beside a local directory and /home, the time from a built image to
 * its mounts, and whether a second node builds the same digest from the lock.
 *
 *     make bench-environments     or: node --conditions=@cluster-os/source bench/src/environments.ts
 *         [--runs 15] [--builds 3] [--keep] [--running [--environment science --module numpy]]
 *
 * With --running, it uses the lab that is up (CLUSTER_OS_LAB). Prints Markdown on standard output and progress on standard error.
 * Needs root.
 */
import { availableParallelism, loadavg } from "node:os";
import { readArguments } from "@cluster-os/std/drivers";
import { benchCluster } from "./cluster.ts";
import { measureBuild, rebuild } from "./environments/builds.ts";
import { readyEnvironment } from "./environments/cluster.ts";
import { measureImports } from "./environments/imports.ts";
import { distributionRows, HEADERS, importRows } from "./environments/rows.ts";
import { markdownTable } from "./markdown.ts";

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "15" },
    builds: { type: "string", default: "3" },
    environment: { type: "string", default: "science" },
    module: { type: "string", default: "numpy" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
for (const option of ["runs", "builds"] as const) {
  if (!/^[1-9]\d*$/.test(values[option]))
    throw new Error(`--${option} must be 1 or more, not "${values[option]}"`);
}

const cluster = benchCluster({ nodes: 3, features: "environments", timeoutScale: 3, reuse: values.running });
const { lab } = cluster;
try {
  if (!values.running) await cluster.boot();
  const machine = await lab.machine(1);
  const { file, prefix, size } = await readyEnvironment(machine, values.environment);
  const imports = await measureImports(machine, prefix, values.module, Number(values.runs));
  console.error(markdownTable(HEADERS, importRows(imports)));
  const first = await measureBuild(lab, file);
  const builds = [first];
  const digest = await rebuild(lab, first);
  while (builds.length < Number(values.builds)) builds.push(await measureBuild(lab, file));

  const host = `${availableParallelism()} cores, load ${loadavg()[0]?.toFixed(1)} at the end`;
  console.log(`Lab machines, ${host}; import ${values.module} from ${values.environment} (${size})\n`);
  console.log(markdownTable(HEADERS, [...importRows(imports), ...distributionRows(builds)]));
  const outcome = digest === first.digest ? "the same digest" : `${digest} instead of`;
  console.log(`From the same lock, another node built ${outcome} ${first.digest}.`);
} finally {
  if (!values.keep) await cluster.down();
}
