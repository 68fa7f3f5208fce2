import { mergePorts, type PortRange } from "./ports.ts";
import type { Chain, Rule, Ruleset, Selector, Statement, Value } from "./ruleset.ts";

/** The desired state of a node's firewall. */
export interface DesiredFirewall {
  /** `observe` counts what `on` would drop, and drops nothing. */
  readonly mode: "on" | "observe";
  readonly gossipPort: number;
  readonly wireguardPort: number;
  /** The ports on which sshd listens. They are always open on every interface. */
  readonly sshPorts: readonly number[];
  /** The ports that an administrator has opened. */
  readonly openPorts: readonly PortRange[];
  /** Ports of JupyterHub's front door, while it runs on this node. They are never forwarded to pods. */
  readonly frontDoorPorts?: readonly PortRange[];
  /** Ports of network boot, while this node offers it. */
  readonly netbootPorts?: readonly PortRange[];
  /** Ports of LoadBalancer Services. They admit only what kube-proxy has translated, never traffic to a host process. */
  readonly loadBalancerPorts?: readonly PortRange[];
  /** Ports for MPI on the LAN, and the IPv4 addresses that may connect to them. */
  readonly mpi?: { readonly ports: PortRange; readonly peers: readonly string[] };
  /** The cluster's own interfaces, from which all traffic is accepted: the mesh and this node's pod bridge. */
  readonly clusterInterfaces: readonly string[];
  /**
   * The interfaces of other networks on this host, such as Docker's, as names or as prefixes that end in `*`. They may reach
   * the host, but not the cluster's addresses.
   */
  readonly innerInterfaces: readonly string[];
  /** The cluster's networks as CIDRs. Empty until this host has joined. */
  readonly clusterNetworks: readonly string[];
}

/** The ICMPv6 types that a host must accept (RFC 4890 section 4.4): errors, neighbour discovery and multicast listeners. */
const ICMPV6_TYPES = [
  "destination-unreachable",
  "packet-too-big",
  "time-exceeded",
  "parameter-problem",
  "echo-request",
  // Conntrack does not associate the replies to a multicast ping with the request.
  "echo-reply",
  "mld-listener-query",
  "mld-listener-report",
  "mld-listener-done",
  "nd-router-solicit",
  "nd-router-advert",
  "nd-neighbor-solicit",
  "nd-neighbor-advert",
  "nd-redirect",
  "mld2-listener-report",
];
const LOOPBACK = "127.0.0.0/8";

/**
 * Plans a node's firewall. From the LAN it accepts replies, essential network protocols, SSH, gossip, WireGuard and the
 * declared ports. All other cluster services are reachable only from the mesh and from pods. The chains end with a drop rule
 * instead of a drop policy, so that dropped packets are counted and `observe` differs in only one statement.
 *
 * The rule comments are stored in the kernel and compared with the live table, so changing one replaces the table.
 */
export function planFirewall(desired: DesiredFirewall): Ruleset {
  return { chains: [planInput(desired), planForward(desired)] };
}

function planInput(desired: DesiredFirewall): Chain {
  const { sshPorts, gossipPort, wireguardPort, clusterInterfaces, innerInterfaces, clusterNetworks } =
    desired;
  const networks = [LOOPBACK, ...clusterNetworks].map(prefix);
  const rules = [
    accept("established connections", ESTABLISHED),
    accept("this node, the mesh and its pods", incoming(["lo", ...clusterInterfaces])),
    accept("SSH", ports("tcp", sshPorts.map(single))),
    accept("ICMPv6: errors, neighbours, multicast, ping", icmp("icmpv6", ICMPV6_TYPES)),
    accept("ping", icmp("icmp", ["echo-request"])),
    accept("multicast membership", is({ payload: { protocol: "ip", field: "protocol" } }, "igmp")),
    accept("DHCP", port("udp", "sport", 67), port("udp", "dport", 68)),
    accept("DHCPv6", is(payload("ip6", "saddr"), prefix("fe80::/10")), port("udp", "dport", 546)),
    accept("gossip: messages", port("udp", "dport", gossipPort)),
    accept("gossip: streams", port("tcp", "dport", gossipPort)),
    accept("WireGuard", port("udp", "dport", wireguardPort)),
    ...declared(desired, (protocol, ranges) => [ports(protocol, ranges)]),
    // A NodePort whose endpoint is on this node's host network arrives with the endpoint's address and port. A neighbour
    // that addresses a ClusterIP directly does not get in this way.
    ...declared(desired, (protocol, ranges) =>
      clusterNetworks.length === 0
        ? []
        : ranges.map((range) => [
            ...translatedFrom(protocol, range),
            { match: { op: "!=", left: ORIGINAL_DESTINATION, right: anyOf(networks) } },
          ]),
    ),
    ...loadBalancers(desired),
    deny(desired, "the cluster's own addresses from elsewhere", is(payload("ip", "daddr"), anyOf(networks))),
    // After that deny rule, because haproxy also listens on the mesh address.
    ...hostService("JupyterHub's front door", desired.frontDoorPorts),
    // TFTP's data ports need no rule: the server sends the first packet from them.
    ...hostService("network boot", desired.netbootPorts),
    ...directMpi(desired),
    ...(innerInterfaces.length === 0
      ? []
      : [accept("other networks inside this node", incoming(innerInterfaces))]),
    deny(desired, "everything else"),
  ];
  return { name: "input", type: "filter", hook: "input", rules };
}

/** Plans the forward chain. It restricts only traffic to the mesh and to pods. */
function planForward(desired: DesiredFirewall): Chain {
  const rules = [
    accept("established connections", ESTABLISHED),
    accept("the mesh and pods", incoming(desired.clusterInterfaces)),
    // DNAT has already rewritten the destination to a pod's, so match the original port from conntrack.
    ...declared(desired, (protocol, ranges) => ranges.map((range) => translatedFrom(protocol, range))),
    ...loadBalancers(desired),
    deny(
      desired,
      "pods and mesh from elsewhere",
      is({ meta: { key: "oifname" } }, anyOf(desired.clusterInterfaces)),
    ),
  ];
  return { name: "forward", type: "filter", hook: "forward", rules };
}

type Ports = { readonly first: number; readonly last: number };

const ORIGINAL_DESTINATION: Selector = { ct: { key: "ip daddr", dir: "original" } };

/** Matches a connection that was addressed to one of these ports before DNAT. */
function translatedFrom(protocol: PortRange["protocol"], range: Ports): readonly Statement[] {
  return [
    { match: { op: "in", left: { ct: { key: "status" } }, right: "dnat" } },
    is({ meta: { key: "l4proto" } }, protocol),
    is({ ct: { key: "proto-dst", dir: "original" } }, portValue(range)),
  ];
}

/** Returns the rules for each protocol's declared ports, one for each list of conditions. */
function declared(
  { openPorts }: DesiredFirewall,
  conditions: (
    protocol: PortRange["protocol"],
    ranges: readonly Ports[],
  ) => readonly (Statement | readonly Statement[])[],
): readonly Rule[] {
  return (["tcp", "udp"] as const).flatMap((protocol) => {
    const ranges = mergePorts(openPorts.filter((range) => range.protocol === protocol));
    if (ranges.length === 0) return [];
    return conditions(protocol, ranges).map((list) => accept("declared in openPorts", ...[list].flat()));
  });
}

function loadBalancers({ loadBalancerPorts = [], clusterNetworks }: DesiredFirewall): readonly Rule[] {
  const networks = anyOf([LOOPBACK, ...clusterNetworks].map(prefix));
  const toLanAddress: Statement = { match: { op: "!=", left: ORIGINAL_DESTINATION, right: networks } };
  return loadBalancerPorts.map((range) =>
    accept("a LoadBalancer Service", ...translatedFrom(range.protocol, range), toLanAddress),
  );
}

function hostService(comment: string, open: readonly PortRange[] = []): readonly Rule[] {
  return (["tcp", "udp"] as const).flatMap((protocol) => {
    const ranges = open.filter((range) => range.protocol === protocol);
    return ranges.length === 0 ? [] : [accept(comment, ports(protocol, ranges))];
  });
}

function directMpi({ mpi }: DesiredFirewall): readonly Rule[] {
  if (!mpi || mpi.peers.length === 0) return [];
  const fromPeers = is(payload("ip", "saddr"), anyOf(mpi.peers));
  return [accept("MPI between members", fromPeers, ports(mpi.ports.protocol, [mpi.ports]))];
}

function accept(comment: string, ...conditions: readonly Statement[]): Rule {
  return { comment, expr: [...conditions, { accept: null }] };
}

function deny({ mode }: DesiredFirewall, comment: string, ...conditions: readonly Statement[]): Rule {
  const counter = { counter: { packets: 0, bytes: 0 } };
  return { comment, expr: [...conditions, counter, mode === "on" ? { drop: null } : { accept: null }] };
}

const ESTABLISHED: Statement = {
  match: { op: "in", left: { ct: { key: "state" } }, right: ["established", "related"] },
};

function is(left: Selector, right: Value): Statement {
  return { match: { op: "==", left, right } };
}

function incoming(names: readonly string[]): Statement {
  return is({ meta: { key: "iifname" } }, anyOf(names));
}

function icmp(protocol: string, types: readonly string[]): Statement {
  return is(payload(protocol, "type"), anyOf(types));
}

function port(protocol: string, field: "sport" | "dport", value: Value): Statement {
  return is(payload(protocol, field), value);
}

function ports(protocol: string, ranges: readonly Ports[]): Statement {
  return port(protocol, "dport", anyOf(mergePorts(ranges).map(portValue)));
}

function payload(protocol: string, field: string): Selector {
  return { payload: { protocol, field } };
}

function single(number: number): Ports {
  return { first: number, last: number };
}

function portValue({ first, last }: Ports): Value {
  return first === last ? first : { range: [first, last] };
}

export function prefix(cidr: string): Value {
  const [addr = "", length] = cidr.split("/");
  return { prefix: { addr, len: Number(length) } };
}

/** Returns a set, or its only element, because that is how nft prints a one-element set. */
function anyOf(values: readonly Value[]): Value {
  const [only] = values;
  return values.length === 1 && only !== undefined ? only : { set: values };
}
