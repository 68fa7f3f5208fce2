import type { NodeGpu } from "./checks/gpus.ts";
import type {
  ClusterConfigurationObject,
  ClusterStatus,
  JupyterHubObject,
  SlurmHealthReport,
  NodeStatus,
  SharedFilesystemObject,
  StorageNodeStatus,
} from "@cluster-os/api";
import type { EnvironmentFacts } from "../environments/read.ts";
import type { PathCarries } from "@cluster-os/mesh";
import type { ClockObserved } from "@cluster-os/time";
import type { Flow, FlowPath, LanPorts } from "./firewall/flows.ts";

/** A systemd unit as systemd sees it. */
export interface UnitFacts {
  readonly name: string;
  /** active, inactive, failed, activating ... */
  readonly activeState: string;
  /** running, dead, auto-restart ... */
  readonly subState: string;
  /** success, exit-code, signal ... */
  readonly result: string;
  /** Whether systemd knows the unit at all. */
  readonly isLoaded: boolean;
  /** Its last line in the journal, if it is down and has one. */
  readonly lastLine?: string;
}

/** A network interface that may lead to other machines. */
export interface InterfaceFacts {
  readonly name: string;
  readonly isUp: boolean;
  /** Whether a cable, or an access point, is at the other end. */
  readonly hasCarrier: boolean;
  /** Whether it is a radio. */
  readonly isWireless: boolean;
  readonly addresses: readonly string[];
}

/** A machine on the same link, as the kernel's table of neighbours has it (`ip neighbour`). */
export interface NeighbourFacts {
  readonly interface: string;
  readonly address: string;
  /** Whether it said lately that it is a router. */
  readonly isRouter: boolean;
  /** Whether it answered when it was last asked for; false for one that was asked for in vain. */
  readonly answers: boolean;
}

/** The way to a living peer through the mesh. */
export interface PathFacts {
  /** The peer's name. */
  readonly peer: string;
  /** The largest packet that the mesh interface lets out, in bytes with its IP header. */
  readonly bytes: number;
  /** Whether packets of that size were answered, or only small ones, or none. */
  readonly carries: PathCarries;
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
  /** Where it is mounted. */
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
 * Everything a diagnosis is made from, of one machine at one moment. Undefined: it could not be read, which is not a finding;
 * the report names it.
 */
export interface MachineFacts {
  readonly status: NodeStatus | undefined;
  /** Why there is no status. */
  readonly silence: string | undefined;
  /** The cluster, as this machine sees it when it looks anew. */
  readonly cluster: ClusterStatus | undefined;
  readonly units: readonly UnitFacts[] | undefined;
  readonly interfaces: readonly InterfaceFacts[] | undefined;
  /** On all interfaces of the machine, those that bootstrap passes over too. */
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
  /** What the Kubernetes API answers through this machine's balancer; undefined where there is no Kubernetes yet. */
  readonly api: { readonly isReady: boolean; readonly answer: string } | undefined;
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
  /** Unix milliseconds. */
  readonly nowMs: number;
}
