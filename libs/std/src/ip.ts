/**
 * Strict parsing of IP addresses. ipaddr.js alone also accepts the octal, hexadecimal and short forms of inet_aton, such as
 * 010.0.0.1 and 10.1.
 */
import ipaddr from "ipaddr.js";

/** Parses an IPv4 or IPv6 address without a zone. Returns undefined for anything else. */
export function parseIp(text: string): ipaddr.IPv4 | ipaddr.IPv6 | undefined {
  if (!text.includes(":"))
    return ipaddr.IPv4.isValidFourPartDecimal(text) ? ipaddr.IPv4.parse(text) : undefined;
  if (text.includes("%") || !ipaddr.IPv6.isValid(text)) return undefined;
  if (!text.includes(".")) return ipaddr.IPv6.parse(text);
  if (!ipaddr.IPv4.isValidFourPartDecimal(text.slice(text.lastIndexOf(":") + 1))) return undefined;
  // ipaddr.js would read ::10.0.0.1 as ::ffff:10.0.0.1, which is another address.
  return ipaddr.IPv6.parse(text.replace(/^::(?=\d+\.)/, "::0:"));
}

/** Formats an address of 4 or 16 bytes, IPv6 as in RFC 5952. */
export function formatIp(bytes: Iterable<number>): string {
  return ipaddr.fromByteArray([...bytes]).toString();
}

/** Returns the address as an unsigned number, or undefined if `text` is not an IPv4 address. */
export function parseIpv4(text: string): number | undefined {
  const address = parseIp(text);
  return address?.kind() === "ipv4" ? Buffer.from(address.toByteArray()).readUInt32BE() : undefined;
}

export function formatIpv4(address: number): string {
  return formatIp([24, 16, 8, 0].map((shift) => (address >>> shift) & 0xff));
}

/** An IPv4 address with its network. All addresses are numbers. */
export interface Cidr {
  readonly address: number;
  readonly prefix: number;
  readonly first: number;
  readonly last: number;
}

/** Parses "192.168.1.10/24". Returns undefined for anything else. */
export function parseCidr(text: string): Cidr | undefined {
  const [, host = "", length] = /^(.+)\/(0|[1-9][0-9]?)$/.exec(text) ?? [];
  const [address, prefix] = [parseIpv4(host), Number(length)];
  if (address === undefined || prefix > 32) return undefined;
  const size = 2 ** (32 - prefix);
  const first = address - (address % size);
  return { address, prefix, first, last: first + size - 1 };
}

/** Whether two IPv4 networks in CIDR notation have an address in common. An invalid one overlaps nothing. */
export function overlaps(left: string, right: string): boolean {
  const [one, other] = [parseCidr(left), parseCidr(right)];
  return one !== undefined && other !== undefined && one.first <= other.last && other.first <= one.last;
}
