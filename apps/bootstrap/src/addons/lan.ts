/** A node's part in LoadBalancer Services. */
import { isIPv4 } from "node:net";
import {
  assignedPorts,
  HUB_PORTS,
  MAX_OPEN_PORTS,
  NODE_LAN_ANNOTATION,
  type ClusterConfigFile,
  type NodeLan,
  type ServiceStatus,
} from "@cluster-os/api";
import { RESOURCES, type KubeClient } from "@cluster-os/kube";
import { DEFAULT_GOSSIP_PORT, DEFAULT_WIREGUARD_PORT } from "../protocol/description.ts";

export interface LanFacts {
  readonly addresses: readonly string[];
  readonly hasHub: boolean;
  readonly sshPorts: readonly number[];
  /** `spec.openPorts` of the ClusterConfiguration. */
  readonly clusterPorts: readonly string[];
}

export function describeLan(
  config: ClusterConfigFile,
  { addresses, hasHub, sshPorts, clusterPorts }: LanFacts,
): NodeLan {
  const { gossipPort = DEFAULT_GOSSIP_PORT, wireguardPort = DEFAULT_WIREGUARD_PORT, openPorts = [] } = config;
  const ipv4 = addresses.filter((address) => isIPv4(address)).sort();
  const routable = ipv4.filter((address) => !address.startsWith("169.254."));
  return {
    addresses: routable.length > 0 ? routable : ipv4,
    reservedPorts: {
      ...Object.fromEntries([...openPorts, ...clusterPorts].map((port) => [port, "an entry of openPorts"])),
      ...Object.fromEntries(sshPorts.map((port) => [`${port}/tcp`, "SSH"])),
      ...(hasHub && HUB_PORTS),
      [`${gossipPort}/tcp`]: "gossip",
      [`${gossipPort}/udp`]: "gossip",
      [`${wireguardPort}/udp`]: "WireGuard",
    },
  };
}

export async function publishLan(
  kube: KubeClient,
  name: string,
  lan: NodeLan,
  signal: AbortSignal,
): Promise<void> {
  const node = await kube.find(RESOURCES.node, { name }, { signal });
  const text = JSON.stringify(lan);
  if (!node || node.metadata.annotations?.[NODE_LAN_ANNOTATION] === text) return;
  await kube.patch(
    RESOURCES.node,
    { name },
    { metadata: { annotations: { [NODE_LAN_ANNOTATION]: text } } },
    { signal },
  );
}

export async function readLoadBalancerPorts(
  kube: KubeClient,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { items } = await kube.list(RESOURCES.service, { fieldSelector: "spec.type=LoadBalancer", signal });
  const ports = items.flatMap((service) => assignedPorts(service["status"] as ServiceStatus | undefined));
  return [...new Set(ports)].sort().slice(0, MAX_OPEN_PORTS);
}
