import { formatIpv4, parseCidr } from "@cluster-os/std/ip";
import { formatNetwork, parseNetwork } from "./cidr.ts";

/** An IPv4 range that a host uses for something other than the cluster. */
export interface HostNetwork {
  readonly kind: "network" | "route" | "name-server";
  /** A CIDR without host bits. A name server is a /32. */
  readonly cidr: string;
  /** The interface of a network or route. */
  readonly device?: string;
}

/** The cluster's own interfaces, loopback, and "*", which the kernel lists for blackhole routes. */
const IGNORED_DEVICES = /^(lo|\*|cos[0-9]+|cni0)$/;
/** A shorter prefix is a default route. VPN clients split theirs into 0.0.0.0/1 and 128.0.0.0/1. */
const SHORTEST_ROUTE_PREFIX = 8;

export interface HostNetworkFacts {
  /** The host's IPv4 addresses with their prefix lengths. */
  readonly addresses: readonly { readonly device: string; readonly cidr: string }[];
  /** The content of /proc/net/route. */
  readonly routeTable: string;
  /** The content of the host's resolv.conf files. */
  readonly resolvConf: string;
}

/** Lists the ranges that an address plan should avoid, each once. Loopback and link-local ranges are left out. */
export function hostNetworks({
  addresses,
  routeTable,
  resolvConf,
}: HostNetworkFacts): readonly HostNetwork[] {
  const all: HostNetwork[] = [
    ...addresses.map(({ device, cidr }) => ({ kind: "network", cidr, device }) as const),
    ...parseRoutes(routeTable),
    ...[...resolvConf.matchAll(/^\s*nameserver\s+([0-9.]+)(?=\s|$)/gm)].map(
      ([, address]) => ({ kind: "name-server", cidr: `${address}/32` }) as const,
    ),
  ];
  const unique = new Map<string, HostNetwork>();
  for (const network of all) {
    if (!isRoutable(network.cidr) || IGNORED_DEVICES.test(network.device ?? "")) continue;
    const cidr = formatNetwork(parseNetwork(network.cidr));
    // An attached network also has a route.
    const key = `${cidr} ${network.device ?? ""}`;
    if (!unique.has(key)) unique.set(key, { ...network, cidr });
  }
  return [...unique.values()];
}

/** Whether `cidr` is an IPv4 range outside of loopback and link-local, as a DHCP lease or a static address is. */
export function isRoutable(cidr: string): boolean {
  return parseCidr(cidr) !== undefined && !/^(127\.|169\.254\.)/.test(cidr);
}

/** The next hop of a route. */
export interface Gateway {
  readonly device: string;
  readonly address: string;
}

/** Lists the gateways in the content of /proc/net/route. Those of default routes come first, by metric. */
export function parseGateways(table: string): readonly Gateway[] {
  return table
    .split("\n")
    .flatMap((line) => {
      const [device = "", , gateway = "", , , , metric, mask] = line.trim().split(/\s+/);
      if (!/^(?!0{8})[0-9A-F]{8}$/i.test(gateway)) return [];
      const address = formatIpv4(Buffer.from(gateway, "hex").readUInt32LE());
      return [{ device, address, rank: mask === "00000000" ? Number(metric) : 2 ** 32 }];
    })
    .sort((left, right) => left.rank - right.rank)
    .map(({ device, address }) => ({ device, address }));
}

/** Parses the format of proc_net(5). Addresses are hexadecimal and little-endian on all supported architectures. */
function parseRoutes(table: string): readonly HostNetwork[] {
  return table.split("\n").flatMap((line): HostNetwork[] => {
    const [device = "", destination = "", , , , , , mask = ""] = line.trim().split(/\s+/);
    if (![destination, mask].every((word) => /^[0-9A-F]{8}$/i.test(word))) return [];
    const prefix = Math.clz32(~Buffer.from(mask, "hex").readUInt32LE());
    if (prefix < SHORTEST_ROUTE_PREFIX) return [];
    const address = formatIpv4(Buffer.from(destination, "hex").readUInt32LE());
    return [{ kind: "route", cidr: `${address}/${prefix}`, device }];
  });
}
