import type { Machine } from "@cluster-os/lab";
import type { Cluster } from "@cluster-os/lab-cluster";
import { delay, waitFor } from "@cluster-os/std/drivers";
import { parseSteps } from "../steps.ts";

const ARCHIVE = "/usr/lib/cluster-os/pod-images/system-addons.tar";
/** Four of metrics-server's scrapes. */
const SETTLE_MS = 60_000;

/**
 * Boots a new cluster, and returns the seconds from the first machine's start until the last node is Ready. No setting keeps the
 * add-ons' pods from starting, so `without` deletes their image before the nodes import it.
 */
export async function bootS(cluster: Cluster, addons: "with" | "without"): Promise<number> {
  await cluster.down();
  const [onAt] = await timesOf(cluster, ["--no-wait"], /^started m\d+$/);
  const machines = await cluster.lab.machines();
  if (addons === "without") await Promise.all(machines.map((machine) => machine.run(["rm", ARCHIVE])));
  const readyAt = (await timesOf(cluster, [], /^n-\S+ is Ready$/))[cluster.size - 1];
  if (onAt === undefined || readyAt === undefined)
    throw new Error("`cluster-os up` did not report each machine's start and readiness");
  if (addons === "without") await Promise.all(machines.map(requireNoAddonsImage));
  return (readyAt - onAt) / 1000;
}

/** Opens the API to the LAN, and waits until metrics-server has served for a minute. */
export async function useAddons(cluster: Cluster): Promise<void> {
  await cluster.must(["user", "add", "bench", "--no-wait"]);
  await cluster.must(["kubeconfig", "--user", "bench"]);
  const top = () => cluster.must(["kubectl", "top", "nodes"]).then(() => true);
  await waitFor(top, { what: "the metrics API", timeoutMs: 300_000, everyMs: 5000 });
  await delay(SETTLE_MS);
}

async function requireNoAddonsImage(machine: Machine): Promise<void> {
  const images = await machine.run(["ctr", "--namespace=k8s.io", "images", "list", "--quiet"]);
  if (images.includes("/cluster-os/addons:"))
    throw new Error(`${machine.name} imported the add-ons before they were deleted; run the benchmark again`);
}

/** Runs `cluster-os up`, and returns when it printed each step that matches, in milliseconds of this process's clock. */
async function timesOf(cluster: Cluster, args: readonly string[], step: RegExp): Promise<readonly number[]> {
  const times: number[] = [];
  const onLine = (line: string): void => {
    console.error(line);
    if (parseSteps(line).some(({ what }) => step.test(what))) times.push(performance.now());
  };
  await cluster.must(["up", "--nodes", String(cluster.size), ...args], { onLine });
  return times;
}
