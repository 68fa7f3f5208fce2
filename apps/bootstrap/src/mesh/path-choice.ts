import { BlockList, isIPv4 } from "node:net";
import { parseEndpoint } from "@cluster-os/mesh";
import type { UnderlayLink } from "../host/inventory.ts";

/** The addresses of a node that has WiFi, by the kind of their link. */
export interface AnnouncedLinks {
  readonly wired: string[];
  readonly wireless: string[];
}

/** A WireGuard endpoint at which a peer may be reachable. */
export interface Path {
  readonly endpoint: string;
  /** How many of the two ends are on WiFi. */
  readonly cost: number;
}

const MAX_ADDRESSES = 4;
const LINK_LOCAL = /^fe80:/i;

/** Undefined for a node without WiFi. Peers then leave its endpoint to gossip and roaming. */
export function announceLinks(links: readonly UnderlayLink[]): AnnouncedLinks | undefined {
  if (!links.some(({ isWireless }) => isWireless)) return undefined;
  const addresses = (wireless: boolean): string[] =>
    links
      .filter(({ isWireless }) => isWireless === wireless)
      .flatMap(({ cidrs }) => {
        const all = cidrs.map((cidr) => cidr.replace(/\/.*$/, ""));
        return [
          all.find((address) => LINK_LOCAL.test(address)) ?? [],
          all.find((address) => isIPv4(address)) ?? [],
        ].flat();
      })
      .slice(0, MAX_ADDRESSES);
  return { wired: addresses(false), wireless: addresses(true) };
}

/** The address of an endpoint without its port, with the zone if it has one. */
export function hostOf(endpoint: string): string {
  return endpoint.replace(/:[0-9]+$/, "").replace(/^\[|\]$/g, "");
}

/**
 * The direct paths to a peer, the cheapest first. Each link-local address is tried through each local link. `known` are
 * endpoints from gossip and WireGuard, which are the only source for a peer that announces no links.
 */
export function pathsTo(
  own: readonly UnderlayLink[],
  peer: { readonly links: AnnouncedLinks | undefined; readonly port: number },
  known: readonly string[],
): readonly Path[] {
  const addresses = peer.links
    ? [...peer.links.wired, ...peer.links.wireless]
    : known.map((endpoint) => hostOf(endpoint).replace(/%.*$/, ""));
  const endpoints = addresses.flatMap((address) =>
    linksTo(own, address).flatMap(
      ({ name }) => parseEndpoint(`${isIPv4(address) ? address : `[${address}%${name}]`}:${peer.port}`) ?? [],
    ),
  );
  return [...new Set(endpoints)]
    .map((endpoint) => ({ endpoint, cost: costOf(endpoint, own, peer.links) }))
    .sort((left, right) => left.cost - right.cost);
}

/**
 * Both ends get the same cost for a link-local path, so neither undoes the other's choice. IPv4 is assumed to use the wired link
 * if there is one, as the route metrics make it. An end of unknown kind counts as wired.
 */
export function costOf(
  endpoint: string,
  own: readonly UnderlayLink[],
  peer: AnnouncedLinks | undefined,
): number {
  const [address = "", zone] = hostOf(endpoint).split("%");
  const through = linksTo(own, address).filter(({ name }) => zone === undefined || name === zone);
  const isOwnWireless = through.length > 0 && through.every(({ isWireless }) => isWireless);
  return Number(isOwnWireless) + Number(peer?.wireless.includes(address) ?? false);
}

/** The local links on which an address could be a neighbour. */
function linksTo(own: readonly UnderlayLink[], address: string): readonly UnderlayLink[] {
  if (LINK_LOCAL.test(address)) return own.filter(({ cidrs }) => cidrs.some((cidr) => LINK_LOCAL.test(cidr)));
  if (!isIPv4(address)) return [];
  return own.filter(({ cidrs }) => {
    const subnets = new BlockList();
    for (const [network = "", prefix] of cidrs.map((cidr) => cidr.split("/")))
      if (isIPv4(network)) subnets.addSubnet(network, Number(prefix));
    return subnets.check(address);
  });
}
