import type { NetbootPc } from "@cluster-os/api";

/** Any host on the LAN can invent addresses. */
const MAX_PCS = 256;

/** Adds what a PC has just done to the list, in which the latest is last. */
export function withSighting(pcs: readonly NetbootPc[], seen: NetbootPc): readonly NetbootPc[] {
  const isSame = ({ mac, address }: NetbootPc): boolean =>
    mac === undefined || seen.mac === undefined ? address === seen.address : mac === seen.mac;
  return [...pcs.filter((pc) => !isSame(pc)), { ...pcs.find(isSame), ...seen }].slice(-MAX_PCS);
}

/** What a download shows about a PC. Undefined for the files that show nothing new. */
export function stageOf(path: string, isComplete: boolean): NetbootPc["stage"] | undefined {
  if (path === "/live/boot.ipxe") return "booting";
  if (path === "/live/filesystem.squashfs") return isComplete ? "installing" : "downloading";
  return path === "/live/vmlinuz" ? "downloading" : undefined;
}

/** Looks up an address in the text of /proc/net/arp. */
export function macOf(address: string, arpTable: string): string | undefined {
  const rows = arpTable.split("\n").map((line) => line.split(/\s+/));
  return rows.find(([ip, , flags]) => ip === address && flags !== "0x0")?.[3];
}
