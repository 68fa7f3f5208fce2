/**
 * One node of a scenario, in its own network namespace. It runs the real bootstrap daemon (protocol, sockets, mesh, peer API,
 * local API and all loops) on a real wireguard-go. Only Kubernetes, the packet filter, chrony and systemd are faked.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { access, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { settingsOfFile } from "@cluster-os/api";
import { decodeConfigFile, parseConfigFile } from "@cluster-os/config";
import { LocalApiClient } from "@cluster-os/api/drivers";
import { agreementKeyFromPrivate, nodeName } from "@cluster-os/identity";
import { loadOrCreateKeys } from "@cluster-os/identity/drivers";
import { silentLogger, toHex, Timeouts } from "@cluster-os/std";
import { IpLink, nudge, ping, UserspaceWireGuard } from "@cluster-os/mesh/drivers";
import { createLogger, delay, systemClock, systemRng, waitFor } from "@cluster-os/std/drivers";
import { ClusterSettings } from "../../src/cluster-settings.ts";
import { startDaemon } from "../../src/daemon.ts";
import { MESH_INTERFACE } from "../../src/mesh/interface.ts";
import { settingsUnder } from "../../src/settings.ts";
import { Steps } from "../../src/steps.ts";
import { FakeKubernetes } from "./fake-kubernetes.ts";
import type { NodeObservation } from "./observation.ts";

const SOCKETS = "/run/wireguard";
/** Short enough for the measurement, and long enough not to distort it when twenty nodes share a few CPUs. */
const POLL_INTERVAL_MS = 200;

const [directory = "", wireGuardGo = ""] = process.argv.slice(2);
const settings = settingsUnder({
  etc: join(directory, "etc"),
  state: join(directory, "state"),
  run: join(directory, "run"),
  lib: join(directory, "lib"),
});
const device = new UserspaceWireGuard({
  socketFolder: SOCKETS,
  publicKeyOf: (key) => agreementKeyFromPrivate(key).publicKey,
});
const chrony: { config: string | undefined; sources: string | undefined; isRunning: boolean } = {
  config: undefined,
  sources: undefined,
  isRunning: true,
};
let wireGuard: ChildProcess | undefined;

async function startWireGuard(): Promise<void> {
  if (wireGuard) return;
  const env = { ...process.env, WG_PROCESS_FOREGROUND: "1", LOG_LEVEL: "error" };
  wireGuard = spawn(wireGuardGo, [MESH_INTERFACE], { env, stdio: "inherit" });
  const socket = join(SOCKETS, `${MESH_INTERFACE}.sock`);
  await waitFor(() => access(socket).then(() => true), { what: socket, timeoutMs: 30_000 });
}

async function stopWireGuard(): Promise<void> {
  const daemon = wireGuard;
  wireGuard = undefined;
  if (!daemon) return;
  daemon.kill("SIGTERM");
  await once(daemon, "exit");
}

async function start() {
  // wireguard-go names its socket after the interface, which has the same name on every node.
  await execa("mount", ["-t", "tmpfs", "none", SOCKETS]);
  const paths = [settings.configPath, settings.protocolStatePath, settings.operationRecordPath];
  for (const path of [...paths, settings.manifestsPath, settings.sockets.root])
    await mkdir(dirname(path), { recursive: true });
  await writeFile(settings.manifestsPath, JSON.stringify({ version: "0", digest: "0", objects: [] }));
  const config = parseConfigFile(decodeConfigFile(await readFile(settings.configPath)), settings.configPath);
  const keys = await loadOrCreateKeys(settings.identityDirectory, systemRng);
  await startDaemon({
    timeouts: Timeouts.DEFAULT,
    settings,
    config,
    clusterSettings: await ClusterSettings.open({
      path: settings.clusterConfigurationPath,
      seed: settingsOfFile(config),
      logger: silentLogger,
    }),
    keys,
    capabilities: { cpu: 1, memoryBytes: 4 * 2 ** 30, gpus: 0 },
    version: "0.0.0",
    mesh: { implementation: "userspace", device, ensure: startWireGuard, remove: stopWireGuard },
    names: { reconcile: noop },
    link: new IpLink(),
    nudge,
    ping,
    chrony: {
      observe: () => Promise.resolve(chrony),
      offered: () => Promise.resolve([]),
      act: (action) => {
        if (action.kind === "write-config") chrony.config = action.text;
        if (action.kind === "write-sources") chrony.sources = action.text;
        return Promise.resolve();
      },
    },
    firewall: {
      driver: { observe: () => Promise.resolve(undefined), replace: noop, remove: noop },
      readFacts: () =>
        Promise.resolve({
          ssh: { effective: undefined, configuration: undefined, sockets: undefined, waiting: undefined },
          insideInterfaces: [],
        }),
    },
    readConfig: () => Promise.resolve(config),
    onDeparture: () => {},
    onMerged: () => process.exit(0),
    distribution: new FakeKubernetes(join(directory, "admin.kubeconfig")),
    agent: { start: noop, stop: noop },
    steps: new Steps(systemClock),
    clock: systemClock,
    rng: systemRng,
    logger: createLogger({ level: "info" }),
  });
  return keys;
}

function noop(): Promise<void> {
  return Promise.resolve();
}

/** Sends the node's observation to the parent whenever it changes, until the parent sends a message. */
async function reportObservations(name: string): Promise<void> {
  let isPolling = true;
  process.once("message", () => (isPolling = false));
  const api = new LocalApiClient({ socketPath: settings.sockets.group, timeoutMs: 60_000 });
  let last = "";
  let isReady = false;
  while (isPolling) {
    const listed = (await api.members()).filter(({ status }) => status !== "removed");
    const members = listed.map((member) => member.name).sort();
    isReady ||= (await api.status()).kubernetes.state === "ready";
    const state = wireGuard ? await device.get(MESH_INTERFACE).catch(() => undefined) : undefined;
    const peers = state?.peers.map(({ publicKey }) => toHex(publicKey)).sort();
    const key = state?.publicKey && toHex(state.publicKey);
    const observation: NodeObservation = { name, isReady, members, peers, key };
    const text = JSON.stringify(observation);
    if (text !== last) process.send?.(observation);
    last = text;
    await delay(POLL_INTERVAL_MS);
  }
}

// Exit with the parent.
process.on("disconnect", () => process.exit(1));
const { identity } = await start();
await reportObservations(nodeName(identity.nodeId));
