import { linkScopeOf, type BridgeFacts } from "@cluster-os/mesh";
import type { DiskFacts, InterfaceFacts, HostFacts, UnitFacts } from "./facts.ts";

/** Reads `systemctl show --property=Id,LoadState,ActiveState,SubState,Result UNIT...`: a paragraph per unit. */
export function parseUnits(text: string): readonly UnitFacts[] {
  return text
    .trim()
    .split(/\n\s*\n/)
    .map((paragraph) => new Map(paragraph.split("\n").map((line) => splitOnce(line, "="))))
    .filter((unit) => unit.has("Id"))
    .map((unit) => ({
      name: unit.get("Id") ?? "",
      activeState: unit.get("ActiveState") ?? "",
      subState: unit.get("SubState") ?? "",
      result: unit.get("Result") ?? "",
      isLoaded: unit.get("LoadState") === "loaded",
    }));
}

interface IpAddressEntry {
  readonly ifname: string;
  readonly flags: readonly string[];
  /** The bridge that it is a port of. */
  readonly master?: string;
  /** The parent of a VLAN. */
  readonly link?: string;
  readonly linkinfo?: { readonly info_kind?: string };
  readonly addr_info?: readonly { readonly local?: string }[];
}

/**
 * Parses `ip -json -details address`, keeping only interfaces that may reach other nodes. `wireless` names
 * the wireless interfaces, and `used` those that bootstrap uses for discovery.
 */
export function parseInterfaces(
  text: string,
  { wireless, used }: { readonly wireless: readonly string[]; readonly used: readonly string[] },
): readonly InterfaceFacts[] {
  const links = JSON.parse(text) as readonly IpAddressEntry[];
  return links
    .filter(
      (link) => used.includes(link.ifname) || linkScopeOf(link.ifname, bridgeOf(link, links)) === "network",
    )
    .filter((link) => !carriesOnlyVlans(link, links))
    .map(({ ifname, flags, addr_info: addresses = [] }) => ({
      name: ifname,
      isUp: flags.includes("UP"),
      hasCarrier: flags.includes("LOWER_UP"),
      isWireless: wireless.includes(ifname),
      addresses: addresses.flatMap(({ local }) => (local === undefined ? [] : [local])),
    }));
}

/** Such a NIC needs no address, and its VLANs show whether it has a link. */
function carriesOnlyVlans(
  { ifname, flags, addr_info: addresses = [] }: IpAddressEntry,
  links: readonly IpAddressEntry[],
): boolean {
  const hasVlan = links.some(({ link, linkinfo }) => link === ifname && linkinfo?.info_kind === "vlan");
  return hasVlan && flags.includes("UP") && addresses.length === 0;
}

/**
 * Routes are not checked, because a bridge with the default route is already among bootstrap's interfaces.
 */
function bridgeOf(link: IpAddressEntry, links: readonly IpAddressEntry[]): BridgeFacts | undefined {
  if (link.linkinfo?.info_kind !== "bridge") return undefined;
  const ports = links.filter(({ master }) => master === link.ifname);
  return {
    hasDefaultRoute: false,
    ports: ports.map(({ ifname, linkinfo }) => ({ name: ifname, isTap: linkinfo?.info_kind === "tun" })),
  };
}

/** Reads /proc/meminfo. */
export function parseMemory(text: string): HostFacts["memory"] {
  const kib = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(text)?.[1]);
  const [totalBytes, availableBytes] = [kib("MemTotal") * 1024, kib("MemAvailable") * 1024];
  return Number.isNaN(totalBytes) || Number.isNaN(availableBytes)
    ? undefined
    : { totalBytes, availableBytes };
}

/** Reads `df --block-size=1 --output=target,size,avail PATH...`: each file system once. */
export function parseDisks(text: string): readonly DiskFacts[] {
  const rows = text
    .split("\n")
    .map((line) => /^(\S+)\s+(\d+)\s+(\d+)$/.exec(line.trim()))
    .filter((row) => row !== null)
    .map(([, path = "", size = "", available = ""]) => ({
      path,
      sizeBytes: Number(size),
      availableBytes: Number(available),
    }));
  return [...new Map(rows.map((row) => [`${row.sizeBytes} ${row.availableBytes}`, row])).values()];
}

/** Reads /proc/cgroups (version 1) and cgroup.controllers (version 2, empty otherwise). */
export function parseControllers(v1: string, v2: string): readonly string[] {
  const enabled = v1
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter(([name = "", , , isEnabled]) => !name.startsWith("#") && isEnabled === "1")
    .map(([name = ""]) => name);
  return [...new Set([...enabled, ...v2.trim().split(/\s+/)])].filter((name) => name !== "");
}

function splitOnce(line: string, separator: string): readonly [string, string] {
  const at = line.indexOf(separator);
  return at < 0 ? [line, ""] : [line.slice(0, at), line.slice(at + 1)];
}
