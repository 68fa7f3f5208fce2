import { networkInterfaces } from "node:os";
import { formatIpv4, parseCidr } from "@cluster-os/std/ip";

/** A network interface that gossip uses, with its addresses. */
export interface NetworkInterface {
  readonly name: string;
  /** Without zone or prefix length. */
  readonly addresses: readonly {
    readonly address: string;
    readonly family: "IPv4" | "IPv6";
    readonly cidr: string;
  }[];
}

/** Lists the wanted interfaces that currently have an address. */
export function readInterfaces(isWanted: (name: string) => boolean): NetworkInterface[] {
  return Object.entries(networkInterfaces())
    .filter(([name]) => isWanted(name))
    .map(([name, addresses]) => ({
      name,
      addresses: (addresses ?? []).map(({ address, family, cidr }) => ({
        address: address.replace(/%.*$/, ""),
        family,
        cidr: cidr ?? "",
      })),
    }));
}

/**
 * Returns the broadcast address of an IPv4 CIDR, such as 10.0.0.255 for 10.0.0.7/24, or undefined for /31 and
 * /32.
 */
export function broadcastAddress(cidr: string): string | undefined {
  const network = parseCidr(cidr);
  return network && network.prefix >= 1 && network.prefix <= 30 ? formatIpv4(network.last) : undefined;
}
