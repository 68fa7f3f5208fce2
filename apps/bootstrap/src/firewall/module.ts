import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { FRONT_DOOR_RUNNING_PATH, MPI_PEERS_PATH, NETBOOT_PORTS_PATH } from "@cluster-os/api";
import { fileChanged } from "@cluster-os/host";
import { readInsideInterfaces } from "@cluster-os/mesh/drivers";
import { anyOf, distinct, Notifier, type Trigger } from "@cluster-os/reconcile";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import type { Module, ModuleContext } from "../module.ts";
import { delayed, ipv4Changed } from "../triggers.ts";
import { ClusterPorts } from "./cluster-ports.ts";
import { FirewallController } from "./firewall-controller.ts";
import { PortSync } from "./port-sync.ts";

/** Docker and libvirt need a moment to set up a new bridge. */
const NEW_INTERFACE_MS = 1_000;

export interface FirewallModule extends Module {
  readonly controller: FirewallController;
  /** The open ports of this node's config file and of the cluster. */
  readonly openPorts: () => readonly string[];
  /** Fires after {@link openPorts} has changed. */
  readonly openPortsChanged: Trigger;
  readonly setLoadBalancerPorts: (ports: readonly string[]) => Promise<void>;
}

/** Maintains the nftables table, and distributes the cluster's open ports. */
export async function firewallModule(context: ModuleContext): Promise<FirewallModule> {
  const { self, view, viewChanged, feed, settings, config, firewall, timeouts, clock, rng } = context;
  const logger = context.logger.child({ part: "firewall" });
  const changes = new Notifier();
  const storedPorts = (file: string, part: string): ClusterPorts =>
    new ClusterPorts({
      path: join(dirname(settings.clusterConfigurationPath), file),
      clusterId: () => view.clusterId,
      onChange: changes.notify,
      logger: context.logger.child({ part }),
    });
  const ports = storedPorts("open-ports.json", "firewall");
  const loadBalancerPorts = storedPorts("load-balancer-ports.json", "load-balancers");
  const mpiPeers = watchedList("mpi-peers", MPI_PEERS_PATH, firewall.readMpiPeers, changes.notify);
  const frontDoor = watchedList(
    "front-door-ports",
    FRONT_DOOR_RUNNING_PATH,
    firewall.readFrontDoorPorts,
    changes.notify,
  );
  const netboot = watchedList("netboot-ports", NETBOOT_PORTS_PATH, firewall.readNetbootPorts, changes.notify);
  // Before the first pass, or a restart would close these ports for a moment. The lists' loops log a failure.
  await Promise.all([ports.load(), loadBalancerPorts.load()]);
  await Promise.allSettled([mpiPeers.round(), frontDoor.round(), netboot.round()]);

  const servers = () => view.readyServers(view.epoch.epoch).filter((server) => server !== self);
  const sync = new PortSync({
    ports,
    servers,
    send: (to, message) => void feed({ kind: "send-message", to, ...message }),
    timeouts,
    clock,
    rng,
    logger,
  });
  context.clusterSettings.onRead(({ openPorts = [] }) => sync.readFromApi(openPorts));
  const controller = new FirewallController({
    ...context,
    ...firewall,
    addressPlan: () => view.addressPlan,
    clusterPorts: () => ports.current,
    mpiPeers: mpiPeers.current,
    loadBalancerPorts: () => loadBalancerPorts.current,
    frontDoorPorts: frontDoor.current,
    netbootPorts: netboot.current,
    logger,
  });
  const clusterChanged = distinct(viewChanged, () => view.clusterId);
  const openPortsChanged = distinct(anyOf(changes.trigger, clusterChanged), () => ports.current);
  return {
    controller,
    openPorts: () => [...(config.openPorts ?? []), ...ports.current],
    openPortsChanged,
    setLoadBalancerPorts: async (balanced) => {
      loadBalancerPorts.set(balanced);
      await loadBalancerPorts.save();
    },
    loops: [
      {
        name: "firewall",
        triggers: [
          changes.trigger,
          clusterChanged,
          distinct(delayed(ipv4Changed, NEW_INTERFACE_MS), () => readInsideInterfaces()),
          ...(firewall.events ? [firewall.events.tableDamaged, firewall.events.sshChanged] : []),
        ],
        round: () => controller.round(),
      },
      {
        name: "open-ports",
        triggers: [openPortsChanged, distinct(viewChanged, servers)],
        round: async () => {
          const nextMs = sync.poll();
          await ports.save();
          return nextMs;
        },
      },
      mpiPeers,
      frontDoor,
      netboot,
    ],
    routes: { firewall: () => controller.report() },
    onEffect: (effect) => {
      if (effect.kind === "message") sync.receive(effect.from, effect);
    },
  };
}

interface WatchedList extends LoopSpec {
  readonly current: () => readonly string[];
  readonly round: () => Promise<void>;
}

/** A loop that follows a list in another daemon's file. It is separate, so that an unreadable file does not block the firewall. */
function watchedList(
  name: string,
  path: string,
  read: (() => Promise<readonly string[]>) | undefined,
  onChange: () => void,
): WatchedList {
  let current: readonly string[] = [];
  return {
    name,
    current: () => current,
    triggers: [fileChanged(path)],
    round: async () => {
      const next = (await read?.()) ?? [];
      if (isDeepStrictEqual(next, current)) return;
      current = next;
      onChange();
    },
  };
}
