/** The one table of the nodes' ports. LoadBalancers, the limits on users' processes and the firewall, except for DHCP, use it. */
import { MPI_PORTS } from "./slurm/schema/node-checks.ts";
import { API_LAN_PORT } from "./users/api-access.ts";

export interface NodePorts {
  readonly use: string;
  /** For example `22/tcp` or `6817-6820/tcp`. */
  readonly ports: readonly string[];
  /** Whether the firewall can open them to the LAN. No LoadBalancer Service gets such a port. */
  readonly isOnLan?: true;
  /** When only system accounts can bind them: always, while alerts are sent, or with `sharing: Pool` (docs/adr/0065). */
  readonly reserved?: readonly ("always" | "alerts" | "pool")[];
}

export const NODE_PORTS = {
  ssh: { use: "SSH", ports: ["22/tcp"], isOnLan: true },
  dhcp: { use: "DHCP", ports: ["68/udp"], isOnLan: true },
  mdns: { use: "mDNS", ports: ["5353/udp"], isOnLan: true, reserved: ["pool"] },
  gossip: { use: "gossip", ports: ["8686/tcp", "8686/udp"], isOnLan: true, reserved: ["pool"] },
  wireguard: { use: "WireGuard", ports: ["51820/udp"], isOnLan: true, reserved: ["pool"] },
  api: { use: "the Kubernetes API", ports: [`${API_LAN_PORT}/tcp`], isOnLan: true, reserved: ["pool"] },
  mpi: { use: "MPI", ports: [`${MPI_PORTS.first}-${MPI_PORTS.last}/tcp`], isOnLan: true },
  hub: { use: "JupyterHub", ports: ["80/tcp", "443/tcp"], isOnLan: true },
  // In a container, even the low ports can be open to users.
  netboot: {
    use: "network boot",
    ports: ["296/tcp", "67/udp", "69/udp", "4011/udp"],
    isOnLan: true,
    reserved: ["always"],
  },
  backup: { use: "a backup disk", ports: ["295/tcp"], reserved: ["always"] },
  alertmanager: { use: "Alertmanager", ports: ["293-294/tcp"], reserved: ["alerts"] },
  monitoring: { use: "monitoring", ports: ["8691-8693/tcp"], reserved: ["alerts", "pool"] },
  peers: { use: "the peer API", ports: ["8687/tcp"], reserved: ["always"] },
  slurm: { use: "SLURM", ports: ["6817-6820/tcp", "8688-8690/tcp"], reserved: ["always"] },
  submissions: { use: "durable submissions", ports: ["8699/tcp"], reserved: ["pool"] },
  kubernetes: {
    use: "Kubernetes",
    ports: ["2379-2382/tcp", "6443-6444/tcp", "7443/tcp", "10248-10250/tcp", "10256-10259/tcp"],
    reserved: ["pool"],
  },
  // Ceph takes the first free ports from 6800. The rest of its range stays open: Spark, for one, listens on 7077.
  ceph: { use: "Ceph", ports: ["3300/tcp", "6800-6831/tcp"], reserved: ["pool"] },
} as const satisfies Readonly<Record<string, NodePorts>>;

export const DEFAULT_GOSSIP_PORT: number = Number.parseInt(NODE_PORTS.gossip.ports[0]);
export const DEFAULT_WIREGUARD_PORT: number = Number.parseInt(NODE_PORTS.wireguard.ports[0]);

/** The ports of the matching entries, each with its use. */
export function portsWhere(matches: (entry: NodePorts) => boolean): Readonly<Record<string, string>> {
  const entries = Object.values<NodePorts>(NODE_PORTS).filter(matches);
  return Object.fromEntries(entries.flatMap(({ use, ports }) => ports.map((port) => [port, use])));
}
