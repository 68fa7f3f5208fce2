import { formatIp, parseIp } from "@cluster-os/std/ip";

const V4 = /^(\d{1,3}(?:\.\d{1,3}){3}):(\d{1,5})$/;
const V6 = /^\[([0-9a-fA-F:.]{2,45})(?:%([^\s\]/%]{1,15}))?\]:(\d{1,5})$/;

/**
 * Normalizes an address and UDP port to the format that WireGuard reports: `10.0.0.7:51820` or `[fe80::7%eth0]:51820`, with
 * IPv6 as in RFC 5952. Returns undefined for an unusable endpoint, such as a hostname, port 0 or a link-local address without a
 * zone.
 */
export function parseEndpoint(text: string): string | undefined {
  const [, v4, v4Port] = V4.exec(text) ?? [];
  if (v4 !== undefined) return parseIp(v4) && isPort(v4Port) ? `${v4}:${Number(v4Port)}` : undefined;
  const [, v6 = "", zone, port] = V6.exec(text) ?? [];
  const address = parseIp(v6);
  if (address?.kind() !== "ipv6" || !isPort(port)) return undefined;
  const range = address.range();
  // WireGuard's IPv6 socket is IPv6-only, so unwrap IPv4-mapped addresses.
  if (range === "ipv4Mapped") return `${formatIp(address.toByteArray().slice(12))}:${Number(port)}`;
  if (range !== "linkLocal") return `[${address.toString()}]:${Number(port)}`;
  return zone === undefined ? undefined : `[${address.toString()}%${zone}]:${Number(port)}`;
}

function isPort(text: string | undefined): boolean {
  return Number(text) >= 1 && Number(text) <= 65_535;
}
