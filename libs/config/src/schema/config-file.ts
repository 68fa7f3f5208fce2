import { z } from "zod";
import { ConfigAddressPlan } from "./address-plan.ts";
import { field, metaOf, subfieldsOf, type FieldMeta } from "./field.ts";
import { ConfigInstall } from "./install.ts";
import { ConfigSshKeys } from "./ssh-keys.ts";
import { ConfigStaticAddresses } from "./static-addresses.ts";
import { ConfigStaticRoutes } from "./static-routes.ts";
import { ConfigTimeZone, TIME_ZONE_RULE } from "./time-zone.ts";
import { ConfigUsers } from "./users.ts";
import { ConfigWifi } from "./wifi.ts";
import { isOpenPort, MAX_OPEN_PORTS } from "./open-port.ts";

/** The path of the config file on a node. */
export const CONFIG_FILE_PATH = "/etc/cluster-os/cluster-os.yaml";

/** A message for the administrator. It exists while the config file has network settings that cluster-os-setup has undone. */
export const UNDONE_NETWORK_PATH = "/var/lib/cluster-os-image/network-undone.txt";

/** Appended to the description of each field in `SEEDING_FIELDS` of libs/api. */
const SEEDS = "Seeds the ClusterConfiguration and is ignored once that resource exists.";

/** Appended to the description of each field that the package cluster-os-image applies. */
const IMAGE_ONLY = "Applied at each boot, only on nodes installed from the USB stick or a disk image.";

const Port = z.int().min(1).max(65_535);
const TimeoutScale = z.int().min(1).max(20);
const TIME_SOURCE = /^[0-9A-Za-z]([0-9A-Za-z.:-]{0,252}[0-9A-Za-z])?$/;
/** A positive number of seconds, minutes or hours. */
const DURATION = /^[1-9][0-9]{0,4}(s|m|h)$/;
const SEED = /^(\[[0-9A-Fa-f:.]+(%[\w.-]+)?\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):([1-9]\d{0,4})$/;

/** The `firewall` field of the config file. */
export const FirewallMode = z.enum(["on", "off", "observe"]);
export type FirewallMode = z.infer<typeof FirewallMode>;

/** A node's config file. Every field is optional. */
export const ClusterConfigFile = z.strictObject({
  joinKey: field(
    z.string().refine(isJoinKey),
    "The shared secret that lets this node join a cluster: 32 random bytes in base64. Use the same key on every node " +
      "of a cluster. Without a key, the node waits until an administrator approves it.",
    "32 bytes in base64 (44 characters), the same on every node; `cluster-os join-key` prints a new key",
  ),
  expect: field(
    z.int().min(1).max(4096),
    "The number of nodes that found the cluster. They wait for each other, and more nodes can join later. If unset, " +
      "the nodes found a cluster once no new node has appeared for 10 seconds, or after 60 seconds if a node is alone.",
    "a whole number from 1 to 4096, for example 3",
  ),
  clusterId: field(
    z.string().regex(/^[0-9a-f]{32}$/),
    "The only cluster that this node may join. With it, the node never founds a cluster, and if the file has no " +
      "`sshKeys`, the node copies root's keys from the control-plane nodes once. Network boot sets it.",
    "the 32 hexadecimal digits of clusterId in `cluster-os status -o json`",
  ),
  admission: field(
    z.enum(["open", "approve"]),
    "How new nodes are admitted. `open`: nodes with the join key are admitted automatically. `approve`: each node " +
      `waits until an administrator approves it, with \`cluster-os approve\` or in its ClusterNode. Default: open. ${SEEDS}`,
    "open or approve",
  ),
  seeds: field(
    z.array(z.string().regex(SEED)).max(64),
    "Nodes to contact in addition to those discovered by multicast, as `host:port` with IPv6 addresses in brackets. " +
      "On a network without multicast, one node that all others list is enough to found, join and rejoin a cluster.",
    'a list of at most 64 addresses with ports, for example ["10.0.0.7:8686", "[fe80::1%eth0]:8686"]',
  ),
  label: field(
    z.string().regex(/^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/),
    "Your own name for this node. It is shown next to the node name, which is derived from the node's key.",
    "1 to 63 letters (A to Z), digits, dots, hyphens and underscores, for example rack4-node7",
  ),
  zone: field(
    z.string().regex(/^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/),
    "The node's failure domain, such as a rack, a room or a power circuit. Control-plane nodes are spread across " +
      "zones. Sets the label topology.kubernetes.io/zone on the ClusterNode, unless that label is already set.",
    "1 to 63 letters (A to Z), digits, dots, hyphens and underscores, for example room-2",
  ),
  gossipPort: field(
    Port,
    "The UDP and TCP port for discovery and membership. Use the same port on every node. Default: 8686.",
    "a port number from 1 to 65535, for example 8686",
  ),
  wireguardPort: field(
    Port,
    "The UDP port of the WireGuard mesh. Default: 51820.",
    "a port number from 1 to 65535, for example 51820",
  ),
  addressPlan: field(
    ConfigAddressPlan,
    "The IPv4 networks of a new cluster: `mesh` for nodes (/8 to /20), `services` (/12 to /24) and `pods` (/8 to /12). " +
      "They must not overlap, and cannot be changed after the cluster is created. If the initial members set different plans, the " +
      "most common one is used. A node whose file differs from its cluster's plan uses the cluster's plan and reports " +
      "`address-plan-mismatch`. Default: a built-in plan that avoids the initial members' networks, routes and name servers.",
    "three networks, for example { mesh: 10.86.0.0/16, services: 10.87.0.0/16, pods: 10.112.0.0/12 }",
  ),
  timeSources: field(
    z.array(z.string().regex(TIME_SOURCE)).max(16),
    "External NTP servers, by name or address. They replace the servers offered by DHCP, and may step the clock by " +
      "any amount. Without either, new installations use a public pool, unless it would set a running cluster back " +
      "by more than four minutes. `[]` turns off both DHCP's servers and the pool. While no NTP server responds, the " +
      "nodes synchronize their clocks with each other.",
    'a list of at most 16 names or addresses, for example ["ntp.example.org", "10.0.0.1"]',
  ),
  timeZone: field(
    ConfigTimeZone,
    `The time zone of shells, jobs and notebooks on every node. Default: each node's own, which is UTC after an installation. ${SEEDS}`,
    TIME_ZONE_RULE,
  ),
  firewall: field(
    FirewallMode,
    "Whether this node drops incoming traffic from the local network, except for gossip, WireGuard, SSH, DHCP, ICMP " +
      "and open ports. `observe` counts the packets that would be dropped and drops nothing. Default: on.",
    "on, off or observe",
  ),
  openPorts: field(
    z.array(z.string().refine(isOpenPort)).max(MAX_OPEN_PORTS),
    "Ports or port ranges that this node opens to the local network, in addition to `spec.openPorts` of the " +
      "ClusterConfiguration. This field affects only this node. SSH is always open.",
    'a list of at most 64 ports with their protocols, for example ["443/tcp", "60000-61000/udp"]',
  ),
  timeoutScale: field(
    TimeoutScale,
    "A multiplier for timeouts, for slow hardware. It scales failure detection, leader election, Kubernetes setup " +
      "steps, probe and health check intervals, and lease durations. Use the same value on every node. Default: 1.",
    "a whole number from 1 to 20, for example 3",
  ),
  patience: field(
    TimeoutScale,
    "Another name for `timeoutScale`. If both are set, they must have the same value.",
    "a whole number from 1 to 20, for example 3",
  ),
  failedServerGrace: field(
    z.string().regex(DURATION),
    `How long a control-plane node must be unreachable before another node replaces it. Default: 5m. ${SEEDS}`,
    "a number of seconds, minutes or hours, for example 90s, 5m or 1h",
  ),
  snapshotInterval: field(
    z.string().regex(DURATION),
    `How often an etcd snapshot is taken. Two other nodes store an encrypted copy. Default: 1h. ${SEEDS}`,
    "a number of seconds, minutes or hours, for example 15m or 1h",
  ),
  certificateLife: field(
    z
      .string()
      .regex(DURATION)
      .refine((text) => durationMs(text) >= 86_400_000),
    "The lifetime of control-plane certificates (kubeadm only). A node renews its certificates when a third of the " +
      `lifetime is left and the other control-plane nodes are healthy. Default: 8760h (one year). ${SEEDS}`,
    "a number of hours, 24h or more, for example 2160h",
  ),
  maxServers: field(
    z.union([z.literal(1), z.literal(3), z.literal(5)]),
    "The maximum number of control-plane nodes. A cluster has three from three nodes on, and five from seven nodes " +
      `on. Default: 5. ${SEEDS}`,
    "1, 3 or 5",
  ),
  kubernetes: field(
    z.enum(["kubeadm", "k3s"]),
    "The Kubernetes distribution. Use the same one on every node. Default: the installed one, which is kubeadm with " +
      "the package cluster-os-kubernetes and k3s with cluster-os-k3s.",
    "kubeadm or k3s",
  ),
  logLevel: field(
    z.enum(["debug", "info", "warn", "error"]),
    "The lowest log level that is written to the journal. Default: info.",
    "debug, info, warn or error",
  ),
  controlPlane: field(
    z.enum(["auto", "never"]),
    "Whether this node can be chosen as a control-plane node. Use `never` for a node that is slow or often " +
      "switched off. Default: auto.",
    "auto or never",
  ),
  sshKeys: field(
    ConfigSshKeys,
    `The public SSH keys that can log in as root. ${IMAGE_ONLY}`,
    "a list of at most 64 public keys, each the whole line from a .pub file",
  ),
  wifi: field(
    ConfigWifi,
    `The WiFi network to use when there is no wired connection. ${IMAGE_ONLY}`,
    "ssid and password on indented lines below it",
  ),
  staticAddresses: field(
    ConfigStaticAddresses,
    `Fixed addresses to use instead of DHCP. One file can serve many nodes, so each entry names a network card. ${IMAGE_ONLY}`,
    "a list of at most 256 entries, each with mac and address",
  ),
  vlan: field(
    z.int().min(1).max(4094),
    "The ID of the tagged VLAN (IEEE 802.1Q) that all wired network cards use. DHCP and `staticAddresses` then apply " +
      `to the VLAN, and untagged traffic is not used. WiFi is never tagged. ${IMAGE_ONLY}`,
    "a VLAN ID from 1 to 4094, for example 20, or remove the line for an untagged network",
  ),
  staticRoutes: field(
    ConfigStaticRoutes,
    `Routes to networks that the default gateway does not lead to. ${IMAGE_ONLY}`,
    "a list of at most 64 entries, each with to and gateway",
  ),
  install: field(
    ConfigInstall,
    "How the installer chooses a disk. An installed node ignores it.",
    "erase or disk on indented lines below it",
  ),
  users: field(
    ConfigUsers,
    "The first ClusterUsers. They are created once for each cluster, from the file of the first control-plane node " +
      "that leads with this field set. Later changes are ignored; use `cluster-os user` instead.",
    "a list of at most 64 entries, each with name",
  ),
});
export type ClusterConfigFile = z.infer<typeof ClusterConfigFile>;

/** Converts a duration such as "90s", "5m" or "1h" to milliseconds. Returns NaN for anything else. */
export function durationMs(text: string): number {
  if (!DURATION.test(text)) return Number.NaN;
  const units: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };
  return Number(text.slice(0, -1)) * (units[text.slice(-1)] ?? Number.NaN);
}

function isJoinKey(text: string): boolean {
  const bytes = Buffer.from(text, "base64");
  return bytes.length === 32 && bytes.toString("base64") === text;
}

/** Returns the description and valid values of a field, such as "expect" or "wifi.ssid". */
export function fieldMeta(name: string): FieldMeta {
  return metaOf(
    name
      .split(".")
      .reduce<z.ZodType | undefined>((schema, part) => subfieldsOf(schema)[part], ClusterConfigFile),
  );
}

/** The names of all fields that have a description, each followed by its subfields: "wifi", "wifi.ssid". */
export function configFieldNames(): readonly string[] {
  return Object.entries(subfieldsOf(ClusterConfigFile))
    .flatMap(([name, schema]) => [name, ...Object.keys(subfieldsOf(schema)).map((part) => `${name}.${part}`)])
    .filter((name) => fieldMeta(name).description !== "");
}
