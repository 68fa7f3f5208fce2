/** Shared setup of the multi-process scenarios: network namespaces on one bridge, and a cluster that forms in them. */
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { layCable, runAlone } from "@cluster-os/lab/cable";
import { buildWireGuardGo } from "@cluster-os/mesh/testing";
import { toBase64 } from "@cluster-os/std";
import { systemRng, waitFor } from "@cluster-os/std/drivers";
import { Machine } from "./machines.ts";

/** Set when the script has re-executed itself inside its namespaces. */
const INSIDE = "CLUSTER_OS_SCENE_INSIDE";

export interface Scene {
  /** The number of nodes. */
  readonly count: number;
  /** Configures the namespaces' network beyond link-local addresses. */
  readonly arrange?: ((names: readonly string[]) => Promise<void>) | undefined;
  /** Runs once all nodes form one cluster with a full mesh. */
  readonly play: (nodes: readonly Machine[]) => Promise<void>;
}

/** Runs a scenario in private namespaces, by re-executing this script with the same arguments. Needs root. */
export async function playAlone(scenario: Scene): Promise<void> {
  // Build first, because the namespaces have no network access.
  const wireGuardGo = await buildWireGuardGo();
  if (process.env[INSIDE] === "1") return runInNamespaces(scenario, wireGuardGo);
  // However this process exits, the kernel kills the other processes and removes the namespaces.
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.exitCode = await runAlone(["env", `${INSIDE}=1`, ...command]);
}

async function runInNamespaces({ count, arrange, play }: Scene, wireGuardGo: string): Promise<void> {
  const root = await mkdtemp(join(tmpdir(), "bootstrap-scene-"));
  const names = Array.from({ length: count }, (_, at) => `m${at + 1}`);
  await layCable(names);
  await arrange?.(names);
  await mkdir("/run/wireguard");
  const nodes: Machine[] = [];
  try {
    await formCluster(nodes, names, { root, wireGuardGo });
    await play(nodes);
  } catch (error) {
    console.error(`logs are in ${root}`);
    throw error;
  } finally {
    await Promise.all(nodes.map((node) => node.end()));
  }
  await rm(root, { recursive: true });
}

/** Starts the nodes. The first bootstraps the cluster alone and is its only server, and the others join it. */
async function formCluster(
  nodes: Machine[],
  names: readonly string[],
  paths: { readonly root: string; readonly wireGuardGo: string },
): Promise<void> {
  const config = { joinKey: toBase64(systemRng.bytes(32)), firewall: "off", maxServers: 1 };
  const startedAt = performance.now();
  for (const [at, name] of names.entries()) {
    const own = at === 0 ? { ...config, expect: 1 } : config;
    nodes.push(await Machine.start(name, { ...paths, config: own, onObservation: () => {} }));
    if (at === 0) await wait(nodes, "the first node's API", ({ isReady }) => isReady);
  }
  const others = names.length - 1;
  await wait(
    nodes,
    `${names.length} nodes in one mesh`,
    ({ isReady, members, peers }) => isReady && members.length === names.length && peers?.length === others,
  );
  say(`${names.length} nodes form one cluster, each with ${others} peers`, performance.now() - startedAt);
}

async function wait(
  nodes: readonly Machine[],
  what: string,
  condition: (observation: NonNullable<Machine["sight"]>) => boolean,
): Promise<void> {
  const check = (): Machine | "ready" | undefined =>
    nodes.find(({ isRunning }) => !isRunning) ??
    (nodes.every(({ sight: observation }) => observation && condition(observation)) ? "ready" : undefined);
  const found = await waitFor(check, { what, timeoutMs: 600_000, everyMs: 100 });
  if (found !== "ready") throw new Error(`the process of ${found.folder} exited`);
}

export function say(what: string, ms: number): void {
  console.log(`${what}: ${(ms / 1000).toFixed(2)} s`);
}
