import { compareText } from "@cluster-os/std";
import type { Address } from "./table/member.ts";

const BRACKETED = /^\[([0-9a-fA-F:.]+)(?:%([^\]\s]+))?\]:([0-9]{1,5})$/;
const LINK_LOCAL = /^fe[89ab]/i;

/** Returns the address without its port. */
export function hostOf(address: Address): string {
  return address.slice(0, address.lastIndexOf(":"));
}

/** Removes the zone, which names a local interface and means nothing to other nodes. */
export function withoutZone(address: Address): Address {
  const [, host, zone, port] = BRACKETED.exec(address) ?? [];
  return zone === undefined ? address : `[${host}]:${port}`;
}

/**
 * Converts an address that another node reported into one that works from this node. A link-local address
 * gets the zone of the interface on which the report arrived. Returns undefined if the address is invalid, or
 * if it is link-local and the report came without a zone.
 */
export function resolveReportedAddress(address: Address, reporter: Address): Address | undefined {
  if (address === "" || address.length > 100 || /\s/.test(address)) return undefined;
  const [, host, , port] = BRACKETED.exec(address) ?? [];
  if (host === undefined || !LINK_LOCAL.test(host)) return withoutZone(address);
  const zone = BRACKETED.exec(reporter)?.[2];
  return zone === undefined ? undefined : `[${host}%${zone}]:${port}`;
}

/**
 * Orders a node's addresses, best first: link-local IPv6 (always available), other IPv6, then IPv4, with ties
 * broken by text. Any fixed order would work. It keeps two nodes with several addresses from switching back
 * and forth in response to each other.
 */
export function compareAddresses(left: Address, right: Address): number {
  return rank(left) - rank(right) || compareText(left, right);
}

function rank(address: Address): number {
  const host = BRACKETED.exec(address)?.[1];
  if (host === undefined) return 2;
  return LINK_LOCAL.test(host) ? 0 : 1;
}
