import { parseIp } from "@cluster-os/std/ip";

/** Returns the 4 or 16 bytes of an IP address, or undefined if the text is not one. */
export function parseAddress(text: string): Uint8Array | undefined {
  const address = parseIp(text);
  return address && Uint8Array.from(address.toByteArray());
}
