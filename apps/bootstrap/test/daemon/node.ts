/**
 * A whole bootstrap daemon for daemon.test.ts, in a network namespace of its own. `ip` and `nft` are real. The mesh interface is a
 * veth pair, and Kubernetes, WireGuard and chrony are fakes. It sends the name of each call to a driver to its parent.
 */
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { settingsOfFile } from "@cluster-os/api";
import { parseConfigFile } from "@cluster-os/config";
import { LAN_TABLE } from "@cluster-os/firewall";
import { Nftables } from "@cluster-os/firewall/drivers";
import { agreementKeyFromPrivate } from "@cluster-os/identity";
import { loadOrCreateKeys } from "@cluster-os/identity/drivers";
import { InMemoryWireGuard } from "@cluster-os/mesh";
import { IpLink } from "@cluster-os/mesh/drivers";
import { Timeouts } from "@cluster-os/std";
import { createLogger, systemClock, systemRng } from "@cluster-os/std/drivers";
import { ClusterSettings } from "../../src/cluster-settings.ts";
import { startDaemon } from "../../src/daemon.ts";
import { firewallEvents } from "../../src/firewall/events.ts";
import { MESH_INTERFACE } from "../../src/mesh/interface.ts";
import { settingsUnder } from "../../src/settings.ts";
import { Steps } from "../../src/steps.ts";
import { FakeKubernetes } from "../multi-node/fake-kubernetes.ts";

const [root = ""] = process.argv.slice(2);
const settings = settingsUnder({ etc: root, state: root, run: root, lib: root });
const noop = (): Promise<void> => Promise.resolve();

/** Reports the calls of `methods` as "<name>.<method>". */
function reported<T extends object>(name: string, driver: T, methods: readonly (keyof T & string)[]): T {
  for (const method of methods) {
    const original = driver[method] as (...args: unknown[]) => unknown;
    const report = (...args: unknown[]): unknown => {
      // Without a callback, a report after the parent has disconnected would crash the process.
      process.send?.(`${name}.${method}${args.includes(true) ? "(true)" : ""}`, () => {});
      return original.apply(driver, args);
    };
    Object.assign(driver, { [method]: report });
  }
  return driver;
}

// The parent connects the namespace, and then sends the config file.
process.send?.("started");
const [text] = (await once(process, "message")) as [string];
const config = parseConfigFile(text, settings.configPath);
const logger = createLogger({ level: "info" });
for (const path of [settings.protocolStatePath, settings.operationRecordPath])
  await mkdir(dirname(path), { recursive: true });
await writeFile(settings.manifestsPath, JSON.stringify({ version: "0", digest: "0", objects: [] }));
const device = new InMemoryWireGuard([MESH_INTERFACE], (key) => agreementKeyFromPrivate(key).publicKey);
const ssh = { effective: undefined, configuration: undefined, sockets: undefined, waiting: undefined };
const chrony = {
  observe: async () => ({ config: undefined, sources: undefined, isRunning: true }),
  offered: async () => [],
  act: noop,
};
const daemon = await startDaemon({
  timeouts: Timeouts.DEFAULT,
  settings,
  config,
  clusterSettings: await ClusterSettings.open({
    path: settings.clusterConfigurationPath,
    seed: settingsOfFile(config),
    logger,
  }),
  keys: await loadOrCreateKeys(settings.identityDirectory, systemRng),
  capabilities: { cpu: 1, memoryBytes: 4 * 2 ** 30, gpus: 0 },
  version: "0.0.0",
  mesh: reported("mesh", { implementation: "userspace", device, ensure: noop, remove: noop }, ["remove"]),
  names: reported("names", { reconcile: noop }, ["reconcile"]),
  link: reported("link", new IpLink(), ["observe", "meshMtu"]),
  nudge: noop,
  ping: async () => true,
  chrony: reported("chrony", chrony, ["observe"]),
  firewall: {
    driver: reported("firewall", new Nftables(), ["observe"]),
    lanDriver: reported("lan", new Nftables({ table: LAN_TABLE }), [
      "observe",
      "readMap",
      "replaceWithText",
      "remove",
    ]),
    readFacts: async () => ({ ssh, insideInterfaces: [] }),
    events: firewallEvents(),
  },
  readConfig: async () => config,
  onDeparture: () => {},
  onMerged: () => {},
  distribution: reported("kubernetes", new FakeKubernetes(join(root, "admin.kubeconfig")), ["repair"]),
  agent: { start: noop, stop: noop },
  steps: new Steps(systemClock),
  clock: systemClock,
  rng: systemRng,
  logger,
});
if (process.connected) await once(process, "disconnect");
await daemon[Symbol.asyncDispose]();
process.exit(0);
