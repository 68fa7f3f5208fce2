/**
 * Measures the cost of an idle node with every feature and the default timeouts, compared with the last release.
 *
 *     make bench     or: node --conditions=@cluster-os/source bench/src/idle.ts [--seconds 120] [--keep | --running]
 *
 * It boots three nodes of each build in turn, as root, and prints Markdown. `--keep` leaves this checkout's cluster running.
 * `--running` only measures the lab that is up.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { JUPYTERHUB_NAME } from "@cluster-os/api";
import { DEFAULT_LAN, findArtifacts } from "@cluster-os/lab";
import { KUBECTL } from "@cluster-os/lab-cluster";
import { delay, readArguments, waitFor } from "@cluster-os/std/drivers";
import { LAST_RELEASE, releasedPackages } from "@cluster-os/tools/released-packages";
import { benchCluster } from "./cluster.ts";
import { measureIdle, type IdleNode } from "./idle/measure.ts";
import { profile, totalRows } from "./idle/rows.ts";
import { markdownTable } from "./markdown.ts";

const REPOSITORY = join(import.meta.dirname, "../..");
const NODES = 3;
/** Lets garbage collectors and Ceph's recovery finish after the start. */
const SETTLE_MS = 90_000;

const { values } = readArguments({
  options: {
    seconds: { type: "string", default: "120" },
    keep: { type: "boolean", default: false },
    running: { type: "boolean", default: false },
  },
});
const cluster = benchCluster({ nodes: NODES, reuse: values.running });
const { lab } = cluster;

if (values.running) {
  const nodes = await measure();
  console.log(markdownTable(["Per idle node", "Mean (of the nodes)"], totalRows(nodes)));
  console.log(profile(nodes));
} else {
  try {
    await compare();
  } finally {
    if (!values.keep) await lab.down();
  }
}

async function compare(): Promise<void> {
  const release = LAST_RELEASE.commit.slice(0, 7);
  await boot(await releasedPackages(REPOSITORY, LAST_RELEASE));
  const baseline = await measure();
  console.log(`Release ${release}:\n\n${profile(baseline)}`);
  await boot();
  const current = await measure();
  console.log(`This checkout:\n\n${profile(current)}`);
  console.log(
    markdownTable(["Per idle node", release, "This checkout", "Ratio"], totalRows(current, baseline)),
  );
}

/** Returns when storage is redundant and the hub's trial servers are gone. Without `debs`, it boots this checkout's packages. */
async function boot(debs?: readonly string[]): Promise<void> {
  const { features } = LAST_RELEASE;
  await lab.down();
  const artifacts = await findArtifacts(REPOSITORY, process.env, "nspawn", features);
  const config = `joinKey: ${randomBytes(32).toString("base64")}\nexpect: ${NODES}\n`;
  await lab.up({ ...artifacts, ...(debs && { debs }), features, nodes: NODES, config, lan: DEFAULT_LAN });
  const startedAt = performance.now();
  await cluster.up();
  const machine = await lab.machine(1);
  for (const [object, condition] of [
    ["sharedfilesystem/default", "Redundant"],
    [`jupyterhub/${JUPYTERHUB_NAME}`, "Ready"],
  ] as const) {
    const wait = [...KUBECTL, "wait", object, `--for=condition=${condition}`, "--timeout=1m"];
    await waitFor(() => machine.run(wait), {
      what: `${object} ${condition}`,
      timeoutMs: 900_000,
      everyMs: 5000,
    });
  }
  console.log(`Every feature was ready after ${((performance.now() - startedAt) / 1000).toFixed(0)} s.`);
  await delay(SETTLE_MS);
}

async function measure(): Promise<readonly IdleNode[]> {
  const machines = await lab.machines();
  if (machines.length === 0) throw new Error("no lab is running; start one with: make cluster");
  return Promise.all(machines.map((machine) => measureIdle(machine, Number(values.seconds))));
}
