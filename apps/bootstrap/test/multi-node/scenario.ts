/** Shared setup of the multi-process scenarios: network namespaces on one bridge, and a cluster that forms in them. */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBridgedNamespaces, runIsolated } from "@cluster-os/lab/cable";
import { buildWireGuardGo } from "@cluster-os/mesh/testing";
import { toBase64 } from "@cluster-os/std";
import { systemRng, waitFor } from "@cluster-os/std/drivers";
import { NodeProcess } from "./node-process.ts";

/** Set when the script has re-executed itself inside its namespaces. */
const INSIDE = "CLUSTER_OS_SCENE_INSIDE";

export interface Scenario {
  /** The number of nodes. */
  readonly count: number;
  /** Configures the namespaces' network beyond link-local addresses. */
  readonly arrange?: ((names: readonly string[]) => Promise<void>) | undefined;
  /** Runs once all nodes form one cluster with a full mesh. */
  readonly run: (nodes: readonly NodeProcess[]) => Promise<void>;
}

/** Runs a scenario in private namespaces, by re-executing this script with the same arguments. Needs root. */
export async function runScenario(scenario: Scenario): Promise<void> {
  // Build first, because the namespaces have no network access.
  const wireGuardGo = await buildWireGuardGo();
  if (process.env[INSIDE] === "1") return runInNamespaces(scenario, wireGuardGo);
  // However this process exits, the kernel kills the other processes and removes the namespaces.
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.exitCode = await runIsolated(["env", `${INSIDE}=1`, ...command]);
}

async function runInNamespaces({ count, arrange, run: play }: Scenario, wireGuardGo: string): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "bootstrap-scene-"));
  const names = Array.from({ length: count }, (_, at) => `m${at + 1}`);
  await createBridgedNamespaces(names);
  await arrange?.(names);
  await mkdir("/run/wireguard");
  const nodes: NodeProcess[] = [];
  try {
    await formCluster(nodes, names, { root, wireGuardGo });
    await play(nodes);
  } catch (error) {
    console.error(`logs are in ${root}`);
    throw error;
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
  await rm(root, { recursive: true });
}

/** Starts the nodes. The first bootstraps the cluster alone and is its only server, and the others join it. */
async function formCluster(
  nodes: NodeProcess[],
  names: readonly string[],
  paths: { readonly root: string; readonly wireGuardGo: string },
): Promise<void> {
  const config = { joinKey: toBase64(systemRng.bytes(32)), firewall: "off", maxServers: 1 };
  const startedAt = performance.now();
  for (const [at, name] of names.entries()) {
    const own = at === 0 ? { ...config, expect: 1 } : config;
    nodes.push(await NodeProcess.start(name, { ...paths, config: own, onObservation: () => {} }));
    if (at === 0) await wait(nodes, "the first node's API", ({ isReady }) => isReady);
  }
  const others = names.length - 1;
  await wait(
    nodes,
    `${names.length} nodes in one mesh`,
    ({ isReady, members, peers }) => isReady && members.length === names.length && peers?.length === others,
  );
  printDuration(
    `${names.length} nodes form one cluster, each with ${others} peers`,
    performance.now() - startedAt,
  );
}

async function wait(
  nodes: readonly NodeProcess[],
  what: string,
  condition: (observation: NonNullable<NodeProcess["observation"]>) => boolean,
): Promise<void> {
  const check = (): NodeProcess | "ready" | undefined =>
    nodes.find(({ isRunning }) => !isRunning) ??
    (nodes.every(({ observation }) => observation && condition(observation)) ? "ready" : undefined);
  const found = await waitFor(check, { what, timeoutMs: 600_000, everyMs: 100 });
  if (found !== "ready") throw new Error(`the process of ${found.directory} exited`);
}

export function printDuration(what: string, ms: number): void {
  console.log(`${what}: ${(ms / 1000).toFixed(2)} s`);
}
