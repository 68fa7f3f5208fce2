/**
 * Measures how long a cluster merge takes. Two nodes that cannot reach each other each bootstrap a cluster, and are then
 * connected. Both run the real bootstrap daemon in a network namespace, with a fake Kubernetes. Neither cluster is in use, so one
 * merges into the other.
 *
 * As root: `npx nx run @cluster-os/bootstrap:two-clusters-meet`.
 */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBridgedNamespaces, runIsolated } from "@cluster-os/lab/cable";
import { buildWireGuardGo } from "@cluster-os/mesh/testing";
import { toBase64 } from "@cluster-os/std";
import { systemRng, waitFor } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { NodeProcess } from "../multi-node/node-process.ts";

const INSIDE = "inside";
const NAMES = ["m1", "m2"];

async function main(argument: string | undefined): Promise<void> {
  if (argument === INSIDE) return run();
  // However this process exits, the kernel kills the other processes and removes the namespaces.
  process.exitCode = await runIsolated([
    process.execPath,
    ...process.execArgv,
    process.argv[1] ?? "",
    INSIDE,
  ]);
}

async function run(): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "two-clusters-"));
  const wireGuardGo = await buildWireGuardGo();
  await createBridgedNamespaces(NAMES);
  await mkdir("/run/wireguard");
  const config = { joinKey: toBase64(systemRng.bytes(32)), firewall: "off", expect: 1 };
  const start = (name: string) =>
    NodeProcess.start(name, { root, wireGuardGo, config, onObservation: () => {} });
  const nodes = new Map<string, NodeProcess>();
  try {
    await execa("ip", ["link", "set", "m2", "nomaster"]);
    for (const name of NAMES) nodes.set(name, await start(name));
    await until("each node has a cluster", async () => (await clustersOf(nodes)).size === 2);
    await execa("ip", ["link", "set", "m2", "master", "br0"]);
    await until("one cluster was abandoned", () => {
      const exited = [...nodes].find(([, node]) => !node.isRunning);
      return Promise.resolve(exited !== undefined);
    });
    for (const [name, node] of nodes) if (!node.isRunning) nodes.set(name, await start(name));
    await until("both nodes are in one cluster", async () => (await clustersOf(nodes)).size === 1);
    await until("both nodes are ready", () =>
      Promise.resolve(
        [...nodes.values()].every(({ observation: sight }) => sight?.isReady && sight.members.length === 2),
      ),
    );
  } catch (error) {
    console.error(`logs are in ${root}`);
    throw error;
  } finally {
    await Promise.all([...nodes.values()].map((node) => node.stop()));
  }
  await rm(root, { recursive: true });
}

/** Returns the cluster IDs that the nodes report, or an empty set while any node is in no cluster. */
async function clustersOf(nodes: ReadonlyMap<string, NodeProcess>): Promise<ReadonlySet<string>> {
  const clusterIds = await Promise.all(
    [...nodes].map(async ([name, { api, observation: sight }]) => {
      const status = sight?.isReady === true ? await api.status().catch(() => undefined) : undefined;
      return status?.clusterId ?? `${name} is in none`;
    }),
  );
  return clusterIds.some((one) => one.endsWith("none")) ? new Set() : new Set(clusterIds);
}

async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  const startedAt = performance.now();
  await waitFor(condition, { what, timeoutMs: 180_000, everyMs: 200 });
  console.log(`${what}: ${((performance.now() - startedAt) / 1000).toFixed(1)} s`);
}

await main(process.argv[2]);
