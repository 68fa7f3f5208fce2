import type { Address } from "../table/member.ts";

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Parses an address such as `10.0.0.7:8686` or `[fe80::7%eth0]:8686`. Returns undefined if it is invalid. */
export function parseAddress(address: Address): Endpoint | undefined {
  const match = /^(?:\[([^\]\s]+)\]|([^:\s]+)):(\d{1,5})$/.exec(address);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port };
}

/** Formats an endpoint that the kernel reported. An IPv4-mapped IPv6 address becomes plain IPv4. */
export function formatAddress({ host, port }: Endpoint): Address {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(host)?.[1];
  const plain = mapped ?? host;
  return plain.includes(":") ? `[${plain}]:${port}` : `${plain}:${port}`;
}
