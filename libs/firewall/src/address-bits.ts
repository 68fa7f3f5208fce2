import { toHex } from "@cluster-os/std";
import { parseIp } from "@cluster-os/std/ip";

/** Parses an IP address into a number and its width in bits. Returns undefined for anything else. */
export function addressBits(text: string): { readonly bits: bigint; readonly length: number } | undefined {
  const bytes = parseIp(text.replace(/%.*$/, ""))?.toByteArray();
  return bytes && { bits: BigInt(`0x${toHex(Uint8Array.from(bytes))}`), length: 8 * bytes.length };
}
