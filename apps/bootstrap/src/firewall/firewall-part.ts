import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { NodeProtocol, NodeProtocolInput } from "@cluster-os/formation";
import type { NodeId } from "@cluster-os/identity";
import type { DaemonOptions } from "../daemon-options.ts";
import type { View } from "../view.ts";
import { ClusterPorts } from "./cluster-ports.ts";
import { FirewallController } from "./firewall-controller.ts";
import { PortSync, type MemberMessage } from "./port-sync.ts";

export interface FirewallPartOptions {
  readonly machine: DaemonOptions;
  readonly protocol: NodeProtocol;
  readonly view: View;
  readonly feed: (input: NodeProtocolInput) => Promise<void>;
  /** The desired rules have changed. */
  readonly onChange: () => void;
}

/** Wires the firewall controller to the cluster-wide open ports. */
export class FirewallPart {
  readonly controller: FirewallController;
  readonly #ports: ClusterPorts;
  readonly #loadBalancerPorts: ClusterPorts;
  readonly #sync: PortSync;
  readonly #readFrontDoorPorts: DaemonOptions["firewall"]["readFrontDoorPorts"];
  readonly #readMpiPeers: DaemonOptions["firewall"]["readMpiPeers"];
  readonly #onChange: () => void;
  #frontDoorPorts: readonly string[] = [];
  #mpiPeers: readonly string[] = [];

  constructor({ machine, protocol, view, feed, onChange }: FirewallPartOptions) {
    const { settings, config, clusterSettings, keys, clock, rng } = machine;
    const logger = machine.logger.child({ part: "firewall" });
    this.#readFrontDoorPorts = machine.firewall.readFrontDoorPorts;
    this.#readMpiPeers = machine.firewall.readMpiPeers;
    this.#onChange = onChange;
    this.#ports = new ClusterPorts({
      path: join(dirname(settings.clusterConfigurationPath), "open-ports.json"),
      clusterId: () => protocol.genesis?.clusterId,
      onChange,
      logger,
    });
    this.#loadBalancerPorts = new ClusterPorts({
      path: join(dirname(settings.clusterConfigurationPath), "load-balancer-ports.json"),
      clusterId: () => protocol.genesis?.clusterId,
      onChange,
      logger: machine.logger.child({ part: "load-balancers" }),
    });
    this.#sync = new PortSync({
      ports: this.#ports,
      servers: () => view.readyServers(view.epoch.epoch).filter((server) => server !== keys.identity.nodeId),
      send: (to, message) => void feed({ kind: "send-message", to, ...message }),
      patience: config.patience ?? 1,
      clock,
      rng,
      logger,
    });
    clusterSettings.onRead(({ openPorts = [] }) => this.#sync.readFromApi(openPorts));
    this.controller = new FirewallController({
      ...machine,
      ...machine.firewall,
      addressPlan: () => view.addressPlan,
      clusterPorts: () => this.#ports.current,
      mpiPeers: () => this.#mpiPeers,
      loadBalancerPorts: () => this.#loadBalancerPorts.current,
      frontDoorPorts: () => this.#frontDoorPorts,
      logger,
    });
  }

  /** Call it before the controller's first round, or a restart would close the cluster's ports for a moment. */
  async load(): Promise<void> {
    await this.#ports.load();
    await this.#loadBalancerPorts.load();
    // A failure is logged by the next round.
    await this.syncFrontDoor().catch(() => undefined);
    await this.syncMpiPeers().catch(() => undefined);
  }

  /** One round of checking which addresses may use the MPI ports. */
  async syncMpiPeers(): Promise<void> {
    const peers = (await this.#readMpiPeers?.()) ?? [];
    if (isDeepStrictEqual(peers, this.#mpiPeers)) return;
    this.#mpiPeers = peers;
    this.#onChange();
  }

  /** One round of checking whether JupyterHub's front door has opened or closed. */
  async syncFrontDoor(): Promise<void> {
    const ports = (await this.#readFrontDoorPorts?.()) ?? [];
    if (isDeepStrictEqual(ports, this.#frontDoorPorts)) return;
    this.#frontDoorPorts = ports;
    this.#onChange();
  }

  /** One round of polling and storing the cluster's open ports. */
  async syncPorts(): Promise<void> {
    this.#sync.poll();
    await this.#ports.save();
  }

  async setLoadBalancerPorts(ports: readonly string[]): Promise<void> {
    this.#loadBalancerPorts.set(ports);
    await this.#loadBalancerPorts.save();
  }

  receive(from: NodeId, message: MemberMessage): void {
    this.#sync.receive(from, message);
  }
}
