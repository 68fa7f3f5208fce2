/** dnsmasq as proxy DHCP and TFTP server. It runs no DNS server and has no address range to lease from. */
import { NETBOOT_HTTP_PORT } from "@cluster-os/api";
import type { Lan } from "./offer.ts";

/** iPXE's loader for each value of DHCP option 93: BIOS, and the two values that x86-64 UEFI firmware sends. */
export const LOADERS: ReadonlyMap<number, string> = new Map([
  [0, "undionly.kpxe"],
  [7, "snponly.efi"],
  [9, "snponly.efi"],
]);

export const serverUrl = (address: string): string => `http://${address}:${NETBOOT_HTTP_PORT}`;

export function renderDnsmasq(lans: readonly Lan[], tftpRoot: string, user: string): string {
  const lines = [
    "port=0",
    "keep-in-foreground",
    "log-facility=-",
    "pid-file=",
    `user=${user}`,
    "group=nogroup",
    "leasefile-ro",
    "no-ping",
    "dhcp-no-override",
    "bind-interfaces",
    "except-interface=lo",
    "enable-tftp",
    `tftp-root=${tftpRoot}`,
    "dhcp-userclass=set:ipxe,iPXE",
    "dhcp-ignore=tag:!x86",
    // UEFI firmware gets its file on port 4011, and only if exactly one service matches.
    ...[...LOADERS].flatMap(([architecture, file]) => [
      `dhcp-match=set:x86,option:client-arch,${architecture}`,
      `pxe-service=tag:!ipxe,${architecture},Cluster-OS,${file}`,
    ]),
    // dnsmasq tags each request with the name of its interface.
    ...lans.flatMap(({ interface: name, address, netmask }) => [
      `interface=${name}`,
      `dhcp-range=${address},proxy,${netmask}`,
      // iPXE ignores the file name of dhcp-boot in a proxy's offer.
      ...[...LOADERS.keys()].map(
        (architecture) =>
          `pxe-service=tag:ipxe,tag:${name},${architecture},Cluster-OS,${serverUrl(address)}/live/boot.ipxe`,
      ),
    ]),
  ];
  return `${lines.join("\n")}\n`;
}

/** Whether this log line shows that dnsmasq has bound its ports and dropped its privileges. */
export function isStartLine(line: string): boolean {
  return line.includes("TFTP root is");
}

/** The MAC address of the PC to which this log line reports an offer. */
export function offeredMac(line: string): string | undefined {
  return /PXE\([^)]+\) ((?:[0-9a-f]{2}:){5}[0-9a-f]{2}) proxy$/.exec(line.trimEnd())?.[1];
}
