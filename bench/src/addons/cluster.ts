import { join } from "node:path";
import type { Lab, Machine } from "@cluster-os/lab";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { parseSteps } from "../steps.ts";

const NODES = 3;
const UP = ["up", "--nodes", String(NODES), "--features", "none"];
const ARCHIVE = "/usr/lib/cluster-os/pod-images/system-addons.tar";
/** Four of metrics-server's scrapes. */
const SETTLE_MS = 60_000;

/**
 * Boots a new cluster, and returns the seconds from the first machine's start until the last node is Ready. No setting keeps the
 * add-ons' pods from starting, so `without` deletes their image before the nodes import it.
 */
export async function bootS(lab: Lab, addons: "with" | "without"): Promise<number> {
  await lab.down();
  const [onAt] = await timesOf(lab, [...UP, "--no-wait"], /^started m\d+$/);
  const machines = await lab.machines();
  if (addons === "without") await Promise.all(machines.map((machine) => machine.run(["rm", ARCHIVE])));
  const readyAt = (await timesOf(lab, UP, /^n-\S+ is Ready$/))[NODES - 1];
  if (onAt === undefined || readyAt === undefined)
    throw new Error("`cluster-os up` did not report each machine's start and readiness");
  if (addons === "without") await Promise.all(machines.map(requireNoAddonsImage));
  return (readyAt - onAt) / 1000;
}

/** Opens the API to the LAN, and waits until metrics-server has served for a minute. */
export async function useAddons(lab: Lab): Promise<void> {
  await clusterOs(lab, ["user", "add", "bench", "--no-wait"]);
  await clusterOs(lab, ["kubeconfig", "--user", "bench"]);
  const top = () => clusterOs(lab, ["kubectl", "top", "nodes"]).then(() => true);
  await waitFor(top, { what: "the metrics API", timeoutMs: 300_000, everyMs: 5000 });
  await delay(SETTLE_MS);
}

async function requireNoAddonsImage(machine: Machine): Promise<void> {
  const images = await machine.run(["ctr", "--namespace=k8s.io", "images", "list", "--quiet"]);
  if (images.includes("/cluster-os/addons:"))
    throw new Error(`${machine.name} imported the add-ons before they were deleted; run the benchmark again`);
}

/** Runs `cluster-os`, and returns when it printed each step that matches, in milliseconds of this process's clock. */
async function timesOf(lab: Lab, args: readonly string[], step: RegExp): Promise<readonly number[]> {
  const times: number[] = [];
  for await (const line of clusterOs(lab, args)) {
    console.error(line);
    if (parseSteps(line).some(({ what }) => step.test(what))) times.push(performance.now());
  }
  return times;
}

function clusterOs(lab: Lab, args: readonly string[]) {
  const root = join(import.meta.dirname, "../../..");
  // Each node imports its own images, so that one of them can be deleted first.
  const env = { CLUSTER_OS_LAB: lab.name, CLUSTER_OS_LAB_SHARE_IMAGES: "0" };
  const options = { cwd: root, env, preferLocal: true, localDir: root };
  return execa("cluster-os", args, { ...options, stdin: "ignore" });
}
