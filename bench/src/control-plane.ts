/**
 * Measures cluster formation and recovery from control-plane failures, compared with plain kubeadm on the same lab machines.
 *
 *     make bench-control-plane     or: node --conditions=@cluster-os/source bench/src/control-plane.ts
 *       [--runs 5] per measurement   [--only ours|kubeadm]   [--grace 20] seconds until a failed server is replaced
 *       [--parts up,loss,cycle] the measurements to run; the other rows stay empty
 *
 * up: three new machines form a control plane in each run.
 * loss: in each run, the server that leads both kube-controller-manager and etcd loses power. Cluster-OS also has a worker.
 * cycle: five machines lose power together.
 *
 * Uses its own lab and needs root. Prints Markdown on standard output and progress on standard error.
 */
import { availableParallelism, loadavg } from "node:os";
import { Lab } from "@cluster-os/lab";
import { readArguments } from "@cluster-os/std/drivers";
import { cyclePower, failLeader, type Recovery, type Subject } from "./control-plane/failures.ts";
import { bootClusterOs } from "./control-plane/cluster-os.ts";
import { bootKubeadm } from "./control-plane/kubeadm.ts";
import { controlPlaneRows, type Measured } from "./control-plane/rows.ts";
import { markdownTable } from "./markdown.ts";

const NAME = "bench";
const SERVERS = 3;
const CYCLED = 5;
const PARTS = ["up", "loss", "cycle"];

const { values } = readArguments({
  options: {
    runs: { type: "string", default: "5" },
    grace: { type: "string", default: "20" },
    only: { type: "string" },
    parts: { type: "string", default: PARTS.join() },
  },
});
const runs = positiveInteger("runs");
const graceS = positiveInteger("grace");
const parts = values.parts.split(",");
if (!parts.every((part) => PARTS.includes(part)))
  throw new Error(`--parts ${values.parts}: use a comma-separated list of ${PARTS.join(", ")}`);

type Up = (nodes: number) => Promise<{ readonly subject: Subject; readonly upS: number }>;

const measured: Measured[] = [];
// Cluster-OS promotes a worker to replace a failed server. kubeadm would have no use for a fourth machine.
if (values.only !== "kubeadm")
  measured.push(await measure("Cluster-OS", (nodes) => bootClusterOs(NAME, nodes, graceS), SERVERS + 1));
if (values.only !== "ours")
  measured.push(await measure("kubeadm", (nodes) => bootKubeadm(NAME, nodes), SERVERS));
const load = loadavg()[0]?.toFixed(1) ?? "?";
console.log(`Machines in the lab, ${availableParallelism()} cores, load ${load} at the end\n`);
console.log(
  markdownTable(
    ["", "", "runs (n)", "median (s)", "longest (s)"],
    controlPlaneRows(measured, { servers: SERVERS, cycled: CYCLED, graceS }),
  ),
);

async function measure(subject: string, up: Up, lossNodes: number): Promise<Measured> {
  const upS = parts.includes("up")
    ? await repeat(subject, "up", () => inLab(up, SERVERS, async (_, seconds) => seconds))
    : [];
  const losses = parts.includes("loss")
    ? await inLab(up, lossNodes, (cluster) => repeat<Recovery>(subject, "loss", () => failLeader(cluster)))
    : [];
  const cyclesMs = parts.includes("cycle")
    ? await inLab(up, CYCLED, (cluster) => repeat(subject, "cycle", () => cyclePower(cluster)))
    : [];
  return { subject, upS, losses, cyclesMs };
}

/** Boots a cluster, runs `action` on it, and removes the cluster even if that fails. */
async function inLab<T>(
  up: Up,
  nodes: number,
  action: (subject: Subject, upS: number) => Promise<T>,
): Promise<T> {
  const lab = new Lab({ name: NAME });
  await lab.down();
  try {
    const { subject, upS } = await up(nodes);
    return await action(subject, upS);
  } finally {
    await lab.down();
  }
}

async function repeat<T>(subject: string, what: string, action: () => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  for (let run = 1; run <= runs; run += 1) {
    const result = await action();
    console.error(`${subject}, ${what}, ${run} of ${runs}: ${JSON.stringify(result)}`);
    results.push(result);
  }
  return results;
}

function positiveInteger(option: "runs" | "grace"): number {
  const value = Number(values[option]);
  if (Number.isInteger(value) && value >= 1) return value;
  throw new Error(`--${option} must be 1 or more, not "${values[option]}"`);
}
