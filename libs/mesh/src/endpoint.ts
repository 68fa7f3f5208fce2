const V4 = /^(\d{1,3}(?:\.\d{1,3}){3}):(\d{1,5})$/;
const V6 = /^\[([0-9a-fA-F:.]{2,45})(?:%([^\s\]/%]{1,15}))?\]:(\d{1,5})$/;
const V4_IN_V6 = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/;
const LINK_LOCAL = /^fe[89ab][0-9a-f]:/;

/**
 * Normalizes an address and UDP port to the format that WireGuard reports: `10.0.0.7:51820` or `[fe80::7%eth0]:51820`, with
 * IPv6 as in RFC 5952. Returns undefined for an unusable endpoint, such as a hostname, port 0 or a link-local address without a
 * zone.
 */
export function parseEndpoint(text: string): string | undefined {
  const [, v4, v4Port] = V4.exec(text) ?? [];
  if (v4 !== undefined) return isV4(v4) && isPort(v4Port) ? `${v4}:${Number(v4Port)}` : undefined;
  const [, v6, zone, port] = V6.exec(text) ?? [];
  const address = v6 === undefined ? undefined : canonicalV6(v6);
  if (address === undefined || !isPort(port)) return undefined;
  const [, high, low] = V4_IN_V6.exec(address) ?? [];
  // WireGuard's IPv6 socket is IPv6-only, so unwrap IPv4-mapped addresses.
  if (high !== undefined && low !== undefined) return `${dotted(high)}.${dotted(low)}:${Number(port)}`;
  if (!LINK_LOCAL.test(address)) return `[${address}]:${Number(port)}`;
  return zone === undefined ? undefined : `[${address}%${zone}]:${Number(port)}`;
}

function isV4(text: string): boolean {
  return text.split(".").every((octet) => String(Number(octet)) === octet && Number(octet) <= 255);
}

function isPort(text: string | undefined): boolean {
  return Number(text) >= 1 && Number(text) <= 65_535;
}

/** Uses the URL parser, which accepts every IPv6 notation and prints a canonical one. */
function canonicalV6(text: string): string | undefined {
  const url = URL.parse(`http://[${text}]/`);
  return url?.hostname.slice(1, -1);
}

function dotted(group: string): string {
  const value = Number.parseInt(group, 16);
  return `${value >> 8}.${value & 255}`;
}
