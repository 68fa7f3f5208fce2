import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { hostNetworks, parseGateways, type Gateway, type HostNetwork } from "../host-networks.ts";

/** With systemd-resolved, the first file names only the local stub, and the second one has the real name servers. */
const RESOLV_CONFS = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"];

/** Reads this host's IPv4 networks, the routes of its main table and its name servers, without starting a process. */
export function readHostNetworks(): readonly HostNetwork[] {
  return hostNetworks({
    addresses: Object.entries(networkInterfaces()).flatMap(([device, addresses = []]) =>
      addresses.flatMap(({ family, cidr }) => (family === "IPv4" && cidr !== null ? [{ device, cidr }] : [])),
    ),
    routeTable: readOrEmpty("/proc/net/route"),
    resolvConf: RESOLV_CONFS.map(readOrEmpty).join("\n"),
  });
}

/** Reads the gateways of the main routing table, without starting a process. */
export function readGateways(): readonly Gateway[] {
  return parseGateways(readOrEmpty("/proc/net/route"));
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
