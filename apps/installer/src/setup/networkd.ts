/** Renders the `staticAddresses` setting as files of systemd-networkd; see systemd.network(5). */
import type { ConfigStaticAddress } from "@cluster-os/api";

/** These files sort before the package's 70-cluster-os-*.network. A card uses the first file that matches it. */
export const NETWORK_FILE_PREFIX = "60-cluster-os-";

/** The metrics are those of the package's DHCP defaults. */
const WIRED = { name: "wired", type: "ether", metric: 100 };
const WIFI = { name: "wifi", type: "wlan", metric: 600 };
type CardKind = typeof WIRED;

/**
 * Returns the files by name. Cards may not have been detected yet, so an entry with a MAC address gets a file for each kind of
 * card. An entry without one applies to the wired cards that no other entry names.
 */
export function renderNetworkFiles(entries: readonly ConfigStaticAddress[]): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const mac of new Set(entries.map((entry) => entry.mac))) {
    const ofCard = entries.filter((entry) => entry.mac === mac);
    const stem = mac === undefined ? "other" : `mac-${mac.replaceAll(":", "")}`;
    for (const kind of mac === undefined ? [WIRED] : [WIRED, WIFI])
      files.set(`${NETWORK_FILE_PREFIX}${stem}-${kind.name}.network`, renderCard(kind, mac, ofCard));
  }
  return files;
}

function renderCard(
  { type, metric }: CardKind,
  mac: string | undefined,
  entries: readonly ConfigStaticAddress[],
): string {
  const hasIpv4 = entries.some(({ address }) => !address.includes(":"));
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
      `DHCP=${hasIpv4 ? "no" : "ipv4"}`,
      "LinkLocalAddressing=ipv6",
      "IPv6AcceptRA=yes",
      ...entries.flatMap(({ nameServers = [] }) => nameServers.map((server) => `DNS=${server}`)),
    ],
    ...entries.flatMap(({ address, gateway }) => [
      ["[Address]", `Address=${address}`, `RouteMetric=${metric}`],
      ...(gateway === undefined
        ? []
        : [["[Route]", `Gateway=${gateway}`, "GatewayOnLink=yes", `Metric=${metric}`]]),
    ]),
    ...(hasIpv4 ? [] : [["[DHCPv4]", `RouteMetric=${metric}`, "ClientIdentifier=mac", "UseHostname=no"]]),
    ["[DHCPv6]", "UseHostname=no"],
    ["[IPv6AcceptRA]", `RouteMetric=${metric}`],
  ];
  return sections.map((lines) => `${lines.join("\n")}\n`).join("\n");
}
