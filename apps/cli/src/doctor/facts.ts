import type {
  ClusterConfigurationObject,
  ClusterStatus,
  JupyterHubObject,
  SlurmHealthReport,
  NodeStatus,
  SharedFilesystemObject,
  StorageNodeStatus,
} from "@cluster-os/api";
import type { Versions } from "@cluster-os/api/end-of-support";
import type { PathProbeResult } from "@cluster-os/mesh";
import type { ClockObserved } from "@cluster-os/time";
import type { EnvironmentFacts } from "../cluster/environments.ts";
import type { NodeGpu } from "./checks/gpus.ts";
import type { Flow, FlowPath, LanPorts } from "./firewall/flows.ts";

/** The state of a systemd unit. */
export interface UnitFacts {
  readonly name: string;
  /** active, inactive, failed, activating ... */
  readonly activeState: string;
  /** running, dead, auto-restart ... */
  readonly subState: string;
  /** success, exit-code, signal ... */
  readonly result: string;
  /** Whether systemd has loaded the unit. */
  readonly isLoaded: boolean;
  /** Its last journal line, if the unit is not active. */
  readonly lastLine?: string;
}

/** A network interface that may reach other nodes. */
export interface InterfaceFacts {
  readonly name: string;
  readonly isUp: boolean;
  /** Whether it is connected by a cable or to an access point. */
  readonly hasCarrier: boolean;
  readonly isWireless: boolean;
  readonly addresses: readonly string[];
}

/** A host on the same link, from the kernel's neighbour table (`ip neighbour`). */
export interface NeighbourFacts {
  readonly interface: string;
  readonly address: string;
  /** Whether it has recently identified itself as a router. */
  readonly isRouter: boolean;
  /** Whether it responded to the last probe. */
  readonly isReachable: boolean;
}

/** The mesh path to a live peer. */
export interface PathFacts {
  /** The peer's name. */
  readonly peer: string;
  /** The mesh interface's MTU, including the IP header. */
  readonly bytes: number;
  /** Whether packets of that size got a reply, or only small ones, or none. */
  readonly carries: PathProbeResult;
}

/** The result of one TCP connection attempt. `refused` is a TCP reset, which proves that the path is open. */
export type ProbeResult = "open" | "refused" | "rejected" | "unreachable" | "timeout";

/** TCP connection attempts from this node to one peer. */
export interface ConnectionFacts {
  readonly peer: string;
  readonly probes: readonly { readonly flow: Flow; readonly result: ProbeResult }[];
  /** The networks on which the peer responded to anything, ping included. Empty for a node that is off. */
  readonly respondsOn: readonly FlowPath[];
}

/** The `filter` table as one of the iptables-save programs prints it. */
export interface IptablesFacts {
  /** The program that changes these rules: iptables, ip6tables, iptables-legacy or ip6tables-legacy. */
  readonly program: string;
  readonly rules: string;
}

export interface DiskFacts {
  /** The mount point. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly availableBytes: number;
}

export interface KernelFacts {
  readonly hasOverlay: boolean;
  /** WireGuard in the kernel. */
  readonly hasWireGuard: boolean;
  /** The tunnel device, which userspace WireGuard needs. */
  readonly hasTun: boolean;
  readonly hasBridgeFilter: boolean;
  readonly cgroupControllers: readonly string[];
}

export interface CertificateFacts {
  readonly path: string;
  /** Unix milliseconds. */
  readonly validFrom: number;
  readonly validTo: number;
}

export interface StorageFacts {
  /** The last report of this node's storage-agent. */
  readonly report: StorageNodeStatus | undefined;
  readonly filesystem: SharedFilesystemObject | undefined;
}

/**
 * The inputs for the diagnosis of one node. An undefined field could not be read. That is not a finding, but
 * the report lists it.
 */
export interface HostFacts {
  readonly status: NodeStatus | undefined;
  /** Why the status could not be read. */
  readonly statusError: string | undefined;
  /** A fresh view of the cluster from this node. */
  readonly cluster: ClusterStatus | undefined;
  readonly units: readonly UnitFacts[] | undefined;
  readonly interfaces: readonly InterfaceFacts[] | undefined;
  /** From all interfaces, including those that bootstrap ignores. */
  readonly neighbours: readonly NeighbourFacts[] | undefined;
  /** Undefined without a mesh. */
  readonly paths: readonly PathFacts[] | undefined;
  /** `nft --json list ruleset`. */
  readonly packetFilter: string | undefined;
  readonly iptables?: readonly IptablesFacts[];
  /** The ports on the LAN; the defaults if absent. */
  readonly ports?: LanPorts;
  /** Absent if this node has no peers, or the connections could not be tried. */
  readonly connections?: readonly ConnectionFacts[] | undefined;
  /** This node's address on its pod bridge; absent until it has run a pod. */
  readonly podGateway?: string | undefined;
  readonly memory: { readonly totalBytes: number; readonly availableBytes: number } | undefined;
  readonly disks: readonly DiskFacts[] | undefined;
  readonly kernel: KernelFacts | undefined;
  readonly clock: ClockObserved | undefined;
  readonly certificates: readonly CertificateFacts[] | undefined;
  /**
   * The response of the Kubernetes API through this node's balancer. Undefined before Kubernetes is set up.
   */
  readonly api: { readonly isReady: boolean; readonly response: string } | undefined;
  /** Absent without the package cluster-os-storage. */
  readonly storage?: StorageFacts | undefined;
  /** Of all nodes. Only a server can read them. */
  readonly accountProblems?: readonly {
    readonly node: string;
    readonly user?: string;
    readonly message: string;
  }[];
  /** Only a server can read it. */
  readonly jupyterHub?: Pick<JupyterHubObject, "status"> | undefined;
  /** The line about backups in `status`. */
  readonly backups?: string | undefined;
  readonly slurmHealth?: SlurmHealthReport | undefined;
  /** Absent without the package cluster-os-environments. */
  readonly environments?: EnvironmentFacts | undefined;
  /** Of all nodes. Only a server can read them. */
  readonly frontDoorProblems?: readonly { readonly node: string; readonly message: string }[];
  /** Only a server can read it. */
  readonly configuration?: Pick<ClusterConfigurationObject, "spec" | "status"> | undefined;
  /** GPUs of all nodes. Only a server can read them. */
  readonly gpus?: readonly NodeGpu[];
  /** The requested mode and the one in effect. Only a server can read them. */
  readonly jobConfinement?: { readonly desired?: string | undefined; readonly mode?: string } | undefined;
  /** `spec.resources` of the SlurmCluster. Only a server can read it. */
  readonly jobShare?:
    { readonly cpuPercent?: number | undefined; readonly memoryPercent?: number | undefined } | undefined;
  /** The versions that this node runs. */
  readonly versions?: Versions;
  /** Unix milliseconds. */
  readonly nowMs: number;
}
