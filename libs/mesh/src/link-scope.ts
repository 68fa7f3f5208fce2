/**
 * What an interface connects to:
 * - network: the LAN, with the other nodes.
 * - inside: containers and VMs on this host.
 * - apart: neither, as for tunnels and the cluster's own interfaces.
 */
export type LinkScope = "network" | "inside" | "apart";

/** What the kernel reports about a bridge. */
export interface BridgeFacts {
  /** Whether a default route uses the bridge. */
  readonly hasDefaultRoute: boolean;
  readonly ports: readonly {
    readonly name: string;
    /** Whether it is a TAP device, such as that of a VM. */
    readonly isTap: boolean;
  }[];
}

/** Bridges that Docker, Podman, libvirt, LXD, Incus and LXC create for their guests. They exist before any guest does. */
const GUEST_BRIDGES = /^(cni|docker|podman|virbr|lxdbr|incusbr|lxcbr|br-[0-9a-f]{12}$)/;
/**
 * The host ends of links to guests. They are matched by name, because both ends of a veth pair have the same type: if this host
 * is itself a container, its `eth0` is a veth too, but connects to the LAN.
 */
const GUEST_LINKS = /^(veth|ve-|vb-|vnet|cali|lxc)/;
const TUNNELS_AND_CLUSTER_LINKS =
  /^(lo$|cos[0-9]|kube|flannel|cilium|vxlan|tap|tun|wg|ifb|dummy|nodelocaldns|ip6tnl|sit[0-9]|gre(tap)?[0-9]|ip6gre|erspan)/;

/**
 * Classifies an interface. Pass `bridge` if it is one. A bridge with ports is classified by them, whatever its name. It is
 * "network" if it has the default route, or a NIC, bond, VLAN or tunnel as a port, and "inside" if it has only guests. An
 * unknown interface is never "inside", because the firewall accepts traffic from those.
 */
export function linkScopeOf(name: string, bridge?: BridgeFacts): LinkScope {
  if (bridge) return scopeOfBridge(name, bridge);
  if (GUEST_LINKS.test(name)) return "inside";
  return TUNNELS_AND_CLUSTER_LINKS.test(name) || GUEST_BRIDGES.test(name) ? "apart" : "network";
}

function scopeOfBridge(name: string, { hasDefaultRoute, ports }: BridgeFacts): LinkScope {
  if (hasDefaultRoute) return "network";
  const isInside =
    ports.length === 0
      ? GUEST_BRIDGES.test(name)
      : ports.every((port) => port.isTap || GUEST_LINKS.test(port.name));
  return isInside ? "inside" : "network";
}
