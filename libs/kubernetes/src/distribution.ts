import type { JoinCredentials } from "./credentials.ts";
import type { CertificateState } from "./plan/certificates.ts";

/** The node name and mesh address of a server (a control-plane node). */
export interface ServerAddress {
  readonly nodeName: string;
  /** IPv4 address in the mesh, without prefix length. */
  readonly address: string;
}

/** The cluster's three networks as CIDRs, fixed when the cluster is bootstrapped. */
export interface NetworkPlan {
  readonly mesh: string;
  readonly pods: string;
  readonly services: string;
}

/** The node's name and network settings. All of them are derived from its node admission record. */
export interface BasePlacement {
  /** Kubernetes node name, `n-xxxxxxxxxx`. */
  readonly nodeName: string;
  /** The node's index in the cluster, 1 or more. */
  readonly index: number;
  /** The node's IPv4 address in the mesh. etcd, the API server and the kubelet bind to it. */
  readonly meshAddress: string;
  /** The node's own pod network, a CIDR inside the plan's pods. */
  readonly podNetwork: string;
  /** MTU of the mesh interface in bytes. Pods use the same MTU to avoid fragmentation. */
  readonly meshMtu: number;
  readonly addressPlan: NetworkPlan;
}

export interface NodePlacement extends BasePlacement {
  /** The local balancer's initial servers. May be empty on the node that initializes the cluster. */
  readonly servers: readonly ServerAddress[];
}

/** An entry of `openPorts`, both ends included. */
export interface OpenPorts {
  readonly protocol: "tcp" | "udp";
  readonly first: number;
  readonly last: number;
}

/** The settings of a node's local balancer. */
export type BalancerPlacement = Pick<NodePlacement, "meshAddress" | "podNetwork" | "servers">;

export type InitServerRequest = NodePlacement;

export interface JoinServerRequest extends NodePlacement {
  /** Must be of role "server". */
  readonly credentials: JoinCredentials;
}

export interface JoinWorkerRequest extends NodePlacement {
  readonly credentials: JoinCredentials;
}

/** An unresponsive etcd member, as identified when its removal was decided. */
export interface FailedMember {
  readonly nodeName: string;
  /** See {@link EtcdMemberStatus.id}. */
  readonly memberId: string;
}

export interface EtcdMemberStatus {
  /** etcd's member ID. It changes each time the node joins. */
  readonly id: string;
  /** The member's node name. Empty until the member has started for the first time. */
  readonly name: string;
  readonly isLearner: boolean;
  /** The IPv4 peer address. It identifies a member that has no name yet. */
  readonly address: string;
  /** Whether the member responded to a status request within a second. */
  readonly healthy: boolean;
  /** The version that a healthy member runs, for example "3.6.4". */
  readonly version?: string;
}

/** The Kubernetes versions on one node, for example "v1.34.4" (k3s: "v1.34.3+k3s1"). */
export interface KubernetesVersions {
  /** The version in the installed package. The running versions differ from it until {@link Distribution.upgrade}. */
  readonly installed: string;
  /** The control plane's version on a server. During an upgrade, this is the old version. */
  readonly controlPlane: string | undefined;
  /** The kubelet's version. Undefined until the kubelet is set up. */
  readonly kubelet: string | undefined;
}

/** The components that are upgraded together. On a worker, upgrading "control-plane" does nothing. */
export type UpgradeComponent = "control-plane" | "kubelet";

export interface KubernetesStatus {
  /** The node's role according to the files on its disk. Kubernetes may not be running. */
  readonly kind: "none" | "worker" | "server";
  readonly kubeletActive: boolean;
  /** On a server: the local API server is ready. On a worker: a server responds through the local balancer. */
  readonly apiReady: boolean;
  /** The etcd members as this server sees them. Empty on workers and while etcd is unreachable. */
  readonly etcdMembers: readonly EtcdMemberStatus[];
  /** Node name of the etcd leader, if this server knows of one. */
  readonly leader: string | undefined;
  /** Set on servers while etcd rejects writes because its database has reached the quota. */
  readonly isEtcdFull?: true;
}

/**
 * The state of the kubelet's client certificate:
 *
 * - good: the kubelet renews it automatically;
 * - ended: it expired while the node was off, so the kubelet can no longer authenticate to renew it;
 * - asking: it has expired, and the kubelet has bootstrap credentials to request a new one;
 * - granted: a new one was issued, and the bootstrap credentials are still present.
 */
export type KubeletAccess = "good" | "ended" | "asking" | "granted";

/** A server that is a cluster member needs no credentials, because it issues its own. */
export type ReadmissionRequest = NodePlacement & { readonly credentials?: JoinCredentials };

/** A request for a client certificate signed by the cluster's CA, to be written as a kubeconfig. */
export interface KubeconfigRequest {
  readonly commonName: string;
  /** Groups of the user, as certificate organizations. */
  readonly organizations: readonly string[];
  readonly validityHours: number;
  /** Output path of the kubeconfig (mode 0600). */
  readonly path: string;
}

/** The source of an etcd restore: this node's own data, or a snapshot from etcd's maintenance API. */
export type RestoreSource = { readonly kind: "own" } | { readonly kind: "snapshot"; readonly path: string };

export interface RestoreRequest {
  /** Identifies one restore. A call with the same ID resumes an interrupted restore and does not repeat a completed one. */
  readonly id: string;
  readonly source: RestoreSource;
}

/**
 * Sets this node up as a Kubernetes server or worker, and tears it down. Only the implementation depends on the distribution.
 *
 * Operations change the host and must not overlap. The caller runs one at a time, and at most one etcd membership change at a
 * time in the whole cluster. Each operation has a timeout and throws {@link KubernetesError}, which names the failed step and its
 * log. A failed init or join cannot be resumed: the caller runs {@link reset} and starts again.
 */
export interface Distribution {
  /** "kubeadm" or "k3s". */
  readonly name: string;
  /** The Debian package that provides the distribution. */
  readonly package: string;

  /**
   * Starts the container runtime and imports the packaged images. Neither depends on the cluster, so call this at boot, while the
   * nodes are still discovering each other. Every operation includes it. Repeated calls return at once.
   */
  prepare(signal: AbortSignal): Promise<void>;
  /** Initializes a new cluster with this node as its first server, and installs the cluster DNS. */
  initServer(request: InitServerRequest, signal: AbortSignal): Promise<void>;
  /** Joins this node, which does not run Kubernetes yet, as a server. Resolves once it is an etcd voter. */
  joinServer(request: JoinServerRequest, signal: AbortSignal): Promise<void>;
  /** Joins this node, which does not run Kubernetes yet, as a worker. */
  joinWorker(request: JoinWorkerRequest, signal: AbortSignal): Promise<void>;
  /** Starts Kubernetes in the node's existing role, for example after a reboot or a placement change. Idempotent. */
  resume(placement: NodePlacement, signal: AbortSignal): Promise<void>;
  /**
   * On a node that has joined: restores the kernel parameters, files, packet rules and units that Kubernetes needs, and serves
   * the node ports among `openPorts` on all local addresses. It writes only what differs, and logs each repair. Never call it during
   * an operation. It returns the milliseconds until the next call is due. `mayLackRules` reports that packet rules were deleted.
   */
  repair(
    openPorts: readonly OpenPorts[],
    signal: AbortSignal,
    mayLackRules?: boolean,
  ): Promise<number | void>;
  /** The name servers that this node uses now, without those on loopback or link-local addresses. Only reads files. */
  nameservers(): Promise<readonly string[]>;
  /** Promotes this worker to a server in place. Its pods keep running. */
  promote(request: JoinServerRequest, signal: AbortSignal): Promise<void>;
  /** Demotes this server to a worker in place. Its other pods keep running. Throws for the last etcd member. */
  demote(signal: AbortSignal): Promise<void>;
  /**
   * On a ready server: permanently removes another node, first its etcd member, then its Node and the pods bound to it.
   * Idempotent, and also works for a worker.
   */
  removeMember(nodeName: string, signal: AbortSignal): Promise<void>;
  /**
   * Removes a failed server like {@link removeMember}, unless it has come back since the decision, however old the decision is.
   * In that case it returns false.
   */
  bury(lost: FailedMember, signal: AbortSignal): Promise<boolean>;
  /** On a ready server: removes another node's etcd member, but keeps its Node and pods. */
  removeVoter(nodeName: string, signal: AbortSignal): Promise<void>;
  /**
   * Stops this node's control plane without contacting the cluster, and archives its data and keys. Afterwards {@link status}
   * reports "worker", or "none" if the node must join again. Call it only after the node's etcd member was removed. Idempotent.
   */
  setAside(signal: AbortSignal): Promise<void>;
  /** On a server whose etcd is full: reclaims the space of old revisions (compaction and defragmentation). Idempotent. */
  makeRoom(signal: AbortSignal): Promise<void>;
  /** On a server: writes an etcd snapshot, including its integrity hash, to a file (mode 0600). */
  snapshot(path: string, signal: AbortSignal): Promise<void>;
  /**
   * On a server whose etcd has permanently lost its quorum: recreates etcd with this node as its only member, and restarts the
   * API. Bumps the revision and compacts earlier ones, which forces all watchers to relist. Archives the previous data.
   * Idempotent for the same ID.
   */
  restore(request: RestoreRequest, signal: AbortSignal): Promise<void>;
  /**
   * Sets the local balancer's servers. An unchanged list has no effect. A changed list rejects no new connections, and closes
   * only the connections to removed servers.
   */
  setServers(placement: BalancerPlacement): Promise<void>;
  /** On a ready server: issues credentials for one join of another node, valid for 15 minutes. */
  credentials(role: "server" | "worker", signal: AbortSignal): Promise<JoinCredentials>;
  /** Returns whether this node's certificates need renewal. Only reads files. */
  certificates(): Promise<CertificateState>;
  /**
   * Renews the certificates in any state, and restarts the components that use them. On a server, etcd and the API server are
   * down for up to a minute, so call it on one node at a time. Resolves when they are healthy again. Call it again after an
   * interruption.
   */
  renewCertificates(signal: AbortSignal): Promise<void>;
  /** Whether Kubernetes runs with an older configuration than the one on disk. Only reads files. */
  isRestartPending?(): Promise<boolean>;
  /** Applies that configuration. Pods keep running. A server's etcd member restarts, so call it on one server at a time. */
  restart?(signal: AbortSignal): Promise<void>;
  /** Returns the running and the installed Kubernetes versions. Only reads files. */
  versions(): Promise<KubernetesVersions>;
  /** Returns the state of the kubelet's client certificate. Changes nothing. */
  kubeletAccess(): Promise<KubeletAccess>;
  /**
   * Writes bootstrap credentials for a kubelet whose certificate has expired, and restarts it. Pods keep running. Resolves before
   * the new certificate is issued, which needs a reachable API: poll {@link kubeletAccess}. Call it again to retry.
   */
  readmit(request: ReadmissionRequest, signal: AbortSignal): Promise<void>;
  /** Finishes a readmission once {@link kubeletAccess} reports "granted". */
  endReadmission(): Promise<void>;
  /** Restarts the kubelet, which creates a missing Node only when it starts. Pods keep running. */
  registerAnew(signal: AbortSignal): Promise<void>;
  /** Makes the files that an action wrote survive a power cut. Call it before recording the action as complete. */
  flush?(): Promise<void>;
  /** On a server: deletes the replaced pods that a node's shutdown left behind. Calling it often costs nothing. */
  removeShutdownPods?(signal: AbortSignal): Promise<void>;
  /** Imports the installed package's images and waits for the import. Repeated calls are cheap. */
  loadImages(signal: AbortSignal): Promise<void>;
  /**
   * Upgrades one component of this node to the installed version. Pods keep running. With `control-plane`, etcd and the API server are
   * each down for a few seconds. Idempotent, and resumes an interrupted upgrade. The caller must:
   *
   * - upgrade one node and one minor version at a time;
   * - upgrade `control-plane` on all servers first, because no kubelet may be newer than any API server;
   * - install the package on every node before that, because new pods may be scheduled to any node.
   */
  upgrade(component: UpgradeComponent, signal: AbortSignal): Promise<void>;
  /** Returns this node's Kubernetes status. Changes nothing, and returns within a few seconds even if components are broken. */
  status(signal: AbortSignal): Promise<KubernetesStatus>;
  /**
   * Removes this node's etcd member after a failed server join. Call it before {@link reset}, or a wiped voter would count
   * against the quorum forever. `servers` are the current servers. Throws while no quorum can commit the removal.
   */
  withdraw(servers: readonly ServerAddress[], signal: AbortSignal): Promise<void>;
  /** Wipes all Kubernetes state on this node, including running pods. Keeps the imported images. Times out after two minutes. */
  reset(signal: AbortSignal): Promise<void>;
  /** Stops Kubernetes and all pods on this node, and deletes no data. Idempotent. */
  halt(signal: AbortSignal): Promise<void>;

  /** Path of the administrator's kubeconfig; only servers have one. */
  adminKubeconfig(): string;
  /** On a server: issues a client certificate and writes it as a kubeconfig. */
  issueKubeconfig(request: KubeconfigRequest, signal: AbortSignal): Promise<void>;
}
