import { mergePorts, type PortRange } from "./ports.ts";
import type { Table } from "./ruleset.ts";

/** It is separate from the firewall's table, so that a kernel that rejects it still has a firewall. */
export const LAN_TABLE = { family: "ip", name: "cluster_os_lan" } as const satisfies Table;

/** The table's map from aliases to LAN addresses. */
export const LAN_ADDRESS_MAP = "address_of";

/** A node's LAN address, and the address that represents it inside the mesh. Both must be valid IPv4 addresses. */
export interface LanMapping {
  readonly address: string;
  readonly alias: string;
}

export interface LanTranslation {
  readonly meshInterface: string;
  readonly self: LanMapping;
  /** The nodes that users reach through the mesh, with unique addresses. */
  readonly peers: readonly LanMapping[];
  /** The aliases of all nodes, including this one. A node may send before it is among `peers` here. */
  readonly aliases: readonly string[];
  /** Connections to these ports stay on the LAN. */
  readonly exemptPorts: readonly PortRange[];
  /** Connections from these ports stay on the LAN. */
  readonly exemptSourcePorts: readonly PortRange[];
}

/** Debian's range for regular users. Daemons are below it, and systemd's dynamic users are above. */
const USER_IDS = "1000-59999";

/**
 * Renders the body of {@link LAN_TABLE}, which sends users' connections to a peer's LAN address through the mesh. Sockets see
 * LAN addresses, and the mesh sees aliases.
 *
 * A peer's address is translated by NAT. This node's own is rewritten outside of conntrack, because a connection gets only one
 * DNAT, and a NodePort or a container's published port needs that. For the same reason, `output` runs after kube-proxy's rules.
 */
export function renderLanTranslation(translation: LanTranslation): string {
  const { meshInterface, self, peers, aliases, exemptPorts, exemptSourcePorts } = translation;
  const mesh = JSON.stringify(meshInterface);
  return `
set aliases { type ipv4_addr; ${elements(aliases)} }
map alias_of { type ipv4_addr : ipv4_addr; ${elements(peers.map(({ address, alias }) => `${address} : ${alias}`))} }
map ${LAN_ADDRESS_MAP} { type ipv4_addr : ipv4_addr; ${elements(peers.map(({ address, alias }) => `${alias} : ${address}`))} }

chain output {
  type nat hook output priority -90;
  ${[...exemptions("dport", exemptPorts), ...exemptions("sport", exemptSourcePorts)].join("\n  ")}
  meta l4proto { tcp, udp } meta skuid ${USER_IDS} dnat to ip daddr map @alias_of
}
chain source {
  type nat hook postrouting priority 90;
  ip daddr @aliases ct status dnat meta skuid ${USER_IDS} snat to ${self.address} comment "sockets bound to another address"
}
chain send {
  type filter hook postrouting priority 110;
  ip daddr != @aliases accept
  oifname != ${mesh} drop comment "the default route, while the mesh is down"
  tcp flags & syn == syn tcp option maxseg size set rt mtu comment "the socket assumes the LAN's MTU"
  ip saddr ${self.address} ip saddr set ${self.alias}
}
chain receive {
  type filter hook prerouting priority -310;
  ip saddr != @aliases accept
  iifname != ${mesh} drop
  ip daddr ${self.alias} ip daddr set ${self.address}
}
chain input {
  type nat hook input priority 90;
  ip daddr ${self.address} snat to ip saddr map @${LAN_ADDRESS_MAP}
}
`;
}

/** Sorted, so that equal sets give equal text. nft rejects an empty list. */
function elements(list: readonly string[]): string {
  return list.length === 0 ? "" : `elements = { ${list.toSorted().join(", ")} };`;
}

function exemptions(field: "sport" | "dport", ports: readonly PortRange[]): readonly string[] {
  return ["tcp", "udp"].flatMap((protocol) => {
    const ranges = mergePorts(ports.filter((range) => range.protocol === protocol))
      .map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`))
      .join(", ");
    return ranges === "" ? [] : [`${protocol} ${field} { ${ranges} } accept`];
  });
}
