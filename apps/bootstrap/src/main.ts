/**
 * cluster-os-bootstrap: makes this host a node of its cluster. This file chooses the drivers for the real host, and
 * `modules.ts` lists the modules that use them.
 */
import { durationSeconds, settingsOfFile } from "@cluster-os/api";
import {
  ConfigFileError,
  decodeConfigFile,
  parseConfigFile,
  type ClusterConfigFile,
} from "@cluster-os/config";
import { LAN_TABLE } from "@cluster-os/firewall";
import { cachedSshFacts, Nftables } from "@cluster-os/firewall/drivers";
import { systemUnits } from "@cluster-os/host";
import { agreementKeyFromPrivate, nodeName } from "@cluster-os/identity";
import { KeyFileError, loadOrCreateKeys } from "@cluster-os/identity/drivers";
import { NoDistributionError } from "@cluster-os/kubernetes";
import { linuxHost, openDistribution, scaleHostTimeouts, observedHost } from "@cluster-os/kubernetes/drivers";
import { IpLink, nudge, ping, readInsideInterfaces, UserspaceWireGuard } from "@cluster-os/mesh/drivers";
import { kernelHasWireGuard, KernelWireGuard } from "@cluster-os/node-wireguard";
import { CHANGE_FIELD, describeError, NewerFormatError, Timeouts, type Logger } from "@cluster-os/std";
import {
  checkStateDirectory,
  createLogger,
  onShutdown,
  readFileIfExists,
  readPackageVersion,
  systemClock,
  systemRng,
} from "@cluster-os/std/drivers";
import { HostChrony } from "@cluster-os/time/drivers";
import packageJson from "../package.json" with { type: "json" };
import { API_ACCESS_UNIT } from "./api-access/render.ts";
import { ClusterSettings } from "./cluster-settings.ts";
import { startDaemon } from "./daemon.ts";
import { firewallEvents } from "./firewall/events.ts";
import { closeFrontDoor, readFrontDoorPorts } from "./firewall/front-door.ts";
import { readMpiPeers } from "./firewall/mpi-peers.ts";
import { readNetbootPorts } from "./firewall/netboot-ports.ts";
import { HostNames, SYSTEM_NAMES } from "./host/host-name.ts";
import { readCapabilities } from "./host/inventory.ts";
import { MESH_INTERFACE, openMeshInterface } from "./mesh/interface.ts";
import { AGENT_UNIT, SYSTEM_SETTINGS as settings } from "./settings.ts";
import { systemPower } from "./shutdown/host.ts";
import { Steps } from "./steps.ts";
import { wireGuardUnit } from "./mesh/wireguard-unit.ts";

const EXIT_DEPARTED = 10; // RestartPreventExitStatus of the unit: this node left its cluster.
const EXIT_CONFIG = 78; // EX_CONFIG of sysexits.h: the configuration or stored state is unusable.

async function main(): Promise<void> {
  const clock = systemClock;
  const steps = new Steps(clock);
  await checkStateDirectory("/var/lib/cluster-os");
  const config = await readConfig();
  const timeouts = new Timeouts(config.patience ?? 1);
  systemUnits.timeouts = timeouts;
  const logger = createLogger({ level: config.logLevel ?? "info" });
  const keys = await loadOrCreateKeys(settings.identityDirectory, systemRng);
  const name = nodeName(keys.identity.nodeId);
  const names = new HostNames(SYSTEM_NAMES, name, logger.child({ part: "names" }));
  await names.reconcileHostName();
  steps.reach("identity");
  const version = (await readPackageVersion(import.meta.dirname)) ?? packageJson.version;
  logger.info("bootstrap started", {
    node: name,
    nodeId: keys.identity.nodeId,
    isNew: keys.created,
    version,
  });
  const clusterSettings = await ClusterSettings.open({
    path: settings.clusterConfigurationPath,
    seed: settingsOfFile(config),
    logger,
  });
  const link = new IpLink();
  const readSshFacts = cachedSshFacts(clock, { timeouts });
  const daemon = await startDaemon({
    settings,
    config,
    clusterSettings,
    keys,
    capabilities: await readCapabilities(),
    version,
    names,
    mesh: await openMeshInterface({
      kernel: new KernelWireGuard(),
      userspace: new UserspaceWireGuard({
        publicKeyOf: (privateKey) => agreementKeyFromPrivate(privateKey).publicKey,
        timeouts,
      }),
      link,
      kernelHasWireGuard,
      daemon: wireGuardUnit(timeouts),
      logger: logger.child({ part: "mesh" }),
    }),
    link,
    nudge,
    ping,
    chrony: new HostChrony(timeouts),
    firewall: {
      driver: new Nftables({ timeouts }),
      lanDriver: new Nftables({ table: LAN_TABLE, timeouts }),
      readFacts: async () => ({ ssh: await readSshFacts(), insideInterfaces: readInsideInterfaces() }),
      events: firewallEvents(),
      readFrontDoorPorts,
      readNetbootPorts,
      readMpiPeers,
    },
    readConfig,
    hasMonitoring: true,
    power: systemPower(timeouts),
    // Deferred until the response to the leave request has been sent.
    onDeparture: (hasLeft) =>
      setImmediate(() => (hasLeft ? stopDeparted(daemon, names, logger) : stop(daemon, 1))),
    onMerged: () => setImmediate(() => stop(daemon, 0)),
    distribution: await openDistribution(config.kubernetes, {
      host: observedHost(scaleHostTimeouts(linuxHost, timeouts.scale), (change) =>
        logger.info("changing Kubernetes on this node", { [CHANGE_FIELD]: "kubernetes", change }),
      ),
      units: systemUnits,
      clock,
      rng: systemRng,
      logger,
      meshInterface: MESH_INTERFACE,
      certificateLifeMs: () => (durationSeconds(clusterSettings.current.certificateLife) ?? 0) * 1000,
    }),
    agent: {
      start: (signal) => systemUnits.ensureStarted(AGENT_UNIT, { signal }),
      stop: async (signal) => {
        await systemUnits.command("stop", AGENT_UNIT, { signal });
        await closeFrontDoor(signal);
        await systemUnits.command("stop", API_ACCESS_UNIT, { signal });
      },
    },
    steps,
    timeouts,
    clock,
    rng: systemRng,
    logger,
  });
  stopOnSignal(daemon, logger);
}

async function readConfig(): Promise<ClusterConfigFile> {
  const content = await readFileIfExists(settings.configPath);
  return parseConfigFile(content ? decodeConfigFile(content) : "", settings.configPath);
}

function stopOnSignal(daemon: AsyncDisposable, logger: Logger): void {
  onShutdown((signal) => {
    logger.info("bootstrap is stopping", { signal });
    stop(daemon, 0);
  });
}

/** The mesh is gone, so the node's own name returns to the loopback address. */
function stopDeparted(daemon: AsyncDisposable, names: HostNames, logger: Logger): void {
  void names
    .reconcile([])
    .catch((error: unknown) =>
      logger.warn("could not remove the node names", { error: describeError(error) }),
    )
    .finally(() => stop(daemon, EXIT_DEPARTED));
}

function stop(daemon: AsyncDisposable, exitCode: number): void {
  void Promise.resolve(daemon[Symbol.asyncDispose]()).finally(() => process.exit(exitCode));
}

main().catch((error: unknown) => {
  process.stderr.write(`cluster-os-bootstrap: ${describeError(error)}\n`);
  const isConfigError = [ConfigFileError, KeyFileError, NewerFormatError, NoDistributionError].some(
    (kind) => error instanceof kind,
  );
  process.exit(isConfigError ? EXIT_CONFIG : 1);
});
