import { formatIpv4, parseCidr, type Cidr } from "@cluster-os/std/ip";

/** Parses "10.86.0.0/16", or an interface's address and prefix. Throws for anything else. */
export function parseNetwork(cidr: string): Cidr {
  const network = parseCidr(cidr);
  if (!network) throw new RangeError(`${cidr} is not an IPv4 network such as 10.86.0.0/16`);
  return network;
}

export function formatNetwork({ first, prefix }: Pick<Cidr, "first" | "prefix">): string {
  return `${formatIpv4(first)}/${prefix}`;
}
