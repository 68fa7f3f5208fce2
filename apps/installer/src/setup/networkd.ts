/** Renders the `staticAddresses` setting as files of systemd-networkd; see systemd.network(5). */
import type { ConfigStaticAddress } from "@cluster-os/config";

/**
 * These files sort before the package's 70-cluster-os-*.network. A NIC uses the first file that matches it.
 */
export const NETWORK_FILE_PREFIX = "60-cluster-os-";

/** The metrics are those of the package's DHCP defaults. */
const WIRED = { name: "wired", type: "ether", metric: 100 };
const WIFI = { name: "wifi", type: "wlan", metric: 600 };
type NicKind = typeof WIRED;

/**
 * Returns the files by name. NICs may not have been detected yet, so an entry with a MAC address gets a file
 * for each kind of NIC. An entry without one applies to the wired NICs that no other entry names.
 */
export function renderNetworkFiles(entries: readonly ConfigStaticAddress[]): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const entry of entries) {
    const stem = entry.mac === undefined ? "other" : `mac-${entry.mac.replaceAll(":", "")}`;
    for (const kind of entry.mac === undefined ? [WIRED] : [WIRED, WIFI])
      files.set(`${NETWORK_FILE_PREFIX}${stem}-${kind.name}.network`, renderNic(kind, entry));
  }
  return files;
}

function renderNic(
  { type, metric }: NicKind,
  { mac, address, gateway, nameServers = [] }: ConfigStaticAddress,
): string {
  const sections = [
    [
      "# Written by cluster-os-setup from staticAddresses in the config file.",
      "[Match]",
      `Type=${type}`,
      "Kind=!*",
      ...(mac === undefined ? [] : [`MACAddress=${mac}`]),
    ],
    [
      "[Network]",
      "DHCP=no",
      "LinkLocalAddressing=ipv6",
      "IPv6AcceptRA=yes",
      ...nameServers.map((server) => `DNS=${server}`),
    ],
    ["[Address]", `Address=${address}`, `RouteMetric=${metric}`],
    ...(gateway === undefined ? [] : [["[Route]", `Gateway=${gateway}`, `Metric=${metric}`]]),
    ["[DHCPv6]", "UseHostname=no"],
    ["[IPv6AcceptRA]", `RouteMetric=${metric}`],
  ];
  return sections.map((lines) => `${lines.join("\n")}\n`).join("\n");
}
