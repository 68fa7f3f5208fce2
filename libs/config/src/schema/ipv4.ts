import { z } from "zod";

/** An IPv4 address with its network. All addresses are numbers. */
export interface Cidr {
  readonly address: number;
  readonly prefix: number;
  readonly first: number;
  readonly last: number;
}

/** Returns the address as a number, or undefined if `text` is not an IPv4 address. */
export function parseIpv4(text: string): number | undefined {
  if (!z.regexes.ipv4.test(text)) return undefined;
  return text.split(".").reduce((value, octet) => value * 256 + Number(octet), 0);
}

/** Reads "192.168.1.10/24". Returns undefined for anything else. */
export function parseCidr(text: string): Cidr | undefined {
  const [, host = "", length] = /^([0-9.]+)\/(0|[1-9][0-9]?)$/.exec(text) ?? [];
  const [address, prefix] = [parseIpv4(host), Number(length)];
  if (address === undefined || prefix > 32) return undefined;
  const size = 2 ** (32 - prefix);
  const first = address - (address % size);
  return { address, prefix, first, last: first + size - 1 };
}

/** Whether two networks in CIDR notation have an address in common. */
export function overlaps(left: string, right: string): boolean {
  const [one, other] = [parseCidr(left), parseCidr(right)];
  return one !== undefined && other !== undefined && one.first <= other.last && other.first <= one.last;
}
