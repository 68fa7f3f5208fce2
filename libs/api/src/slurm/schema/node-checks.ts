/** The health check and `spec.mpiNetwork`: their status fields, and the files through which node-agent shares them on its node. */
import { z } from "zod";

export const SLURM_NODE_DIRECTORY = "/run/cluster-os-slurm-node";
/** A {@link SlurmHealthReport}, for `doctor`. */
export const SLURM_HEALTH_PATH = `${SLURM_NODE_DIRECTORY}/health.json`;
/** The IPv4 addresses that the firewall admits to {@link MPI_PORTS}, one per line. */
export const MPI_PEERS_PATH = `${SLURM_NODE_DIRECTORY}/mpi-peers`;
/** "INTERFACE SUBNET FIRST_PORT LAST_PORT" for network-defaults. Empty while MPI uses the mesh. */
export const MPI_NETWORK_PATH = `${SLURM_NODE_DIRECTORY}/mpi-network`;
/** Above Linux's ephemeral ports, so that no other listener lands there by chance. */
export const MPI_PORTS = { protocol: "tcp", first: 61_000, last: 61_999 } as const;

export const MpiNetwork = z.enum(["Mesh", "Direct"]);
export type MpiNetwork = z.infer<typeof MpiNetwork>;

export const LanAddress = z.object({
  address: z.string().max(15).describe("IPv4 address of the node."),
  subnet: z.string().max(18).describe("Its subnet, as a CIDR."),
});
export type LanAddress = z.infer<typeof LanAddress>;
export const LAN_ADDRESSES_MAX = 4;

export const MpiNetworkStatus = z.object({
  subnet: z.string().max(18).optional().describe("The LAN that MPI uses. Absent while it uses the mesh."),
  message: z.string().max(1024).optional().describe("Why MPI still uses the mesh, and what to do."),
  addresses: z
    .array(z.string().max(15))
    .max(4096 * LAN_ADDRESSES_MAX)
    .describe("LAN addresses that may connect to the MPI ports."),
});
export type MpiNetworkStatus = z.infer<typeof MpiNetworkStatus>;

export const SlurmHealthReport = z.object({
  problems: z.array(z.string()),
  /** Set if SLURM itself has drained the node. */
  drainReason: z.string().optional(),
  mpiProblem: z.string().optional(),
});
export type SlurmHealthReport = z.infer<typeof SlurmHealthReport>;
