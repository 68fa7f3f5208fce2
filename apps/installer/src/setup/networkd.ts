/** Renders `vlan`, `staticAddresses` and `staticRoutes` as files of systemd-networkd; see systemd.network(5) and systemd.netdev(5). */
import type { ConfigStaticAddress, ConfigStaticRoute } from "@cluster-os/config";
import { overlaps } from "@cluster-os/std/ip";
import type { NetworkSettings } from "./trial.ts";

/**
 * These files sort before the package's 70-cluster-os-*.network. A NIC uses the first file that matches it.
 */
export const NETWORK_FILE_PREFIX = "60-cluster-os-";

/** The names that {@link vlanName} returns. */
export const VLAN_NAME = /^vlan[0-9]{1,4}-[0-9a-f]{6}$/;

type Section = readonly string[];
type File = readonly [name: string, sections: readonly Section[]];

/** The matches and metrics are those of the package's DHCP defaults. */
const WIRED = { name: "wired", match: ["Type=ether", "Kind=!*"], metric: 100 };
const WIFI = { name: "wifi", match: ["Type=wlan", "WLANInterfaceType=station", "Kind=!*"], metric: 600 };

/** An interface name has at most 15 characters. With the ID in it, another VLAN is another interface. */
export function vlanName(vlan: number, mac: string): string {
  return `vlan${vlan}-${mac.replaceAll(":", "").slice(-6)}`;
}

/** Returns the files by name. `wiredMacs` are the wired NICs that have been detected. Only a VLAN depends on them. */
export function renderNetworkFiles(
  settings: NetworkSettings,
  wiredMacs: readonly string[],
): ReadonlyMap<string, string> {
  const { vlan } = settings;
  const wired = vlan === undefined ? untaggedFiles(WIRED, settings) : taggedFiles(vlan, wiredMacs, settings);
  const header = "# Written by cluster-os-setup from the config file.\n";
  return new Map(
    [...wired, ...untaggedFiles(WIFI, settings)].map(([name, sections]) => [
      NETWORK_FILE_PREFIX + name,
      header + sections.map((lines) => `${lines.join("\n")}\n`).join("\n"),
    ]),
  );
}

/**
 * NICs may not have been detected yet, so an entry with a MAC address gets a file for each kind of NIC. An entry without one
 * applies to the wired NICs that no other entry names.
 */
function untaggedFiles(kind: typeof WIRED, settings: NetworkSettings): readonly File[] {
  const { name, match, metric } = kind;
  const { staticAddresses = [], staticRoutes = [] } = settings;
  const entries = staticAddresses.filter(({ mac }) => mac !== undefined || kind === WIRED);
  const usesDhcp = staticRoutes.length > 0 && entries.every(({ mac }) => mac !== undefined);
  return [...entries, ...(usesDhcp ? [undefined] : [])].map((entry) => [
    `${stemOf(entry?.mac)}-${name}.network`,
    [matchOf(match, entry?.mac), ...addressing(entry, staticRoutes, metric)],
  ]);
}

/** A VLAN interface has one parent, so each NIC gets its own. It inherits the NIC's MAC address and MTU. */
function taggedFiles(vlan: number, macs: readonly string[], settings: NetworkSettings): readonly File[] {
  const { staticAddresses = [], staticRoutes = [] } = settings;
  const entryFor = (mac?: string) => staticAddresses.find((entry) => entry.mac === mac);
  const parent = (mac?: string): readonly Section[] => [
    matchOf(WIRED.match, mac),
    ["[Link]", "RequiredForOnline=no"],
    [
      "[Network]",
      "DHCP=no",
      // Discovery uses every interface that has an address.
      "LinkLocalAddressing=no",
      "IPv6AcceptRA=no",
      ...(mac === undefined ? [] : [`VLAN=${vlanName(vlan, mac)}`]),
    ],
  ];
  return [
    ...macs.flatMap((mac): readonly File[] => {
      const name = vlanName(vlan, mac);
      const addresses = addressing(entryFor(mac) ?? entryFor(), staticRoutes, WIRED.metric);
      return [
        [`${stemOf(mac)}-wired.network`, parent(mac)],
        [
          `${name}.netdev`,
          [
            ["[NetDev]", `Name=${name}`, "Kind=vlan"],
            ["[VLAN]", `Id=${vlan}`],
          ],
        ],
        [`${name}.network`, [["[Match]", `Name=${name}`], ...addresses]],
      ];
    }),
    // A NIC that appears later has no address until cluster-os-setup-nic@.service, which looks for this file, has run.
    ["unknown-nic.network", parent()],
  ];
}

function stemOf(mac: string | undefined): string {
  return mac === undefined ? "other" : `mac-${mac.replaceAll(":", "")}`;
}

function matchOf(match: Section, mac: string | undefined): Section {
  return ["[Match]", ...match, ...(mac === undefined ? [] : [`MACAddress=${mac}`])];
}

/** The sections that give an interface its addresses and routes: those of `entry`, or else those of DHCP. */
function addressing(
  entry: ConfigStaticAddress | undefined,
  routes: readonly ConfigStaticRoute[],
  metric: number,
): readonly Section[] {
  const usable = routes.filter(({ gateway }) => !entry || overlaps(entry.address, `${gateway}/32`));
  return [
    ...(entry ? staticSections(entry, metric) : dhcpSections(metric)),
    ...usable.map(({ to, gateway }) => [
      "[Route]",
      `Destination=${to}`,
      `Gateway=${gateway}`,
      // With DHCP, networkd would otherwise add the route on every NIC, whatever its subnet.
      "GatewayOnLink=no",
      `Metric=${metric}`,
    ]),
  ];
}

function staticSections(
  { address, gateway, nameServers = [] }: ConfigStaticAddress,
  metric: number,
): readonly Section[] {
  return [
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
}

/** The same settings as in the package's DHCP defaults, which explain them. */
function dhcpSections(metric: number): readonly Section[] {
  return [
    ["[Network]", "DHCP=yes", "LinkLocalAddressing=ipv6", "IPv6AcceptRA=yes"],
    ["[DHCPv4]", `RouteMetric=${metric}`, "ClientIdentifier=mac", "UseHostname=no", "UseDomains=yes"],
    ["[DHCPv6]", "UseHostname=no", "UseDomains=yes"],
    ["[IPv6AcceptRA]", "UseDomains=yes", `RouteMetric=${metric}`],
  ];
}
