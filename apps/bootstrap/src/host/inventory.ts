import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { countCpus, readGpus, readMemoryBytes } from "@cluster-os/hardware";
import { isUnderlayInterface, readHostNetworks } from "@cluster-os/mesh/drivers";

/** The hardware that members gossip about themselves, for choosing servers and for `cluster-os members`. */
export interface HostCapabilities {
  readonly cpu: number;
  readonly memoryBytes: number;
  readonly gpus: number;
}

export async function readCapabilities(): Promise<HostCapabilities> {
  return {
    cpu: await countCpus("/"),
    memoryBytes: await readMemoryBytes("/"),
    gpus: (await readGpus("/")).length,
  };
}

function underlay() {
  return Object.entries(networkInterfaces())
    .filter(([name]) => isUnderlayInterface(name))
    .flatMap(([, addresses]) => addresses ?? [])
    .filter((address) => !address.internal);
}

/** An interface that leads to other nodes, and has a carrier and an address. */
export interface UnderlayLink {
  readonly name: string;
  readonly isWireless: boolean;
  readonly cidrs: readonly string[];
}

export function readUnderlayLinks(): readonly UnderlayLink[] {
  return Object.entries(networkInterfaces())
    .filter(([name]) => isUnderlayInterface(name))
    .map(([name, addresses = []]) => ({
      name,
      isWireless: ["phy80211", "wireless"].some((entry) => existsSync(`/sys/class/net/${name}/${entry}`)),
      cidrs: addresses.flatMap(({ cidr, internal }) => (cidr === null || internal ? [] : [cidr])),
    }))
    .filter(({ cidrs }) => cidrs.length > 0);
}

/** The IPv4 ranges that a new address plan should avoid, as CIDRs. */
export interface Subnets {
  /** The networks of the interfaces that lead to other nodes. */
  readonly lanSubnets: readonly string[];
  /** Routes, name servers, and the networks of VPNs and containers. */
  readonly routedSubnets: readonly string[];
}

export function readSubnets(): Subnets {
  const networks = readHostNetworks();
  const lans = networks.filter(({ kind, device = "" }) => kind === "network" && isUnderlayInterface(device));
  return {
    lanSubnets: lans.map(({ cidr }) => cidr),
    routedSubnets: networks.filter((network) => !lans.includes(network)).map(({ cidr }) => cidr),
  };
}

/** Returns this host's addresses on the local network. */
export function underlayAddresses(): string[] {
  return underlay().map(({ address }) => address);
}
