import type { ClusterNodeStatus } from "@cluster-os/api";
import type { KubeClient } from "@cluster-os/kube";

/** This node's ClusterNode, as stored in the API. */
export interface ObservedNode {
  readonly generation: number;
  readonly status: ClusterNodeStatus | undefined;
}

/** The Kubernetes API operations that node-agent may use. Failures are {@link KubeError}s. */
export interface AgentKube extends Disposable {
  /** The connection itself, for the roles. */
  readonly client: KubeClient;
  readNode(signal: AbortSignal): Promise<ObservedNode>;
  /** Writes this agent's part of the status by server-side apply, and returns the stored result. */
  applyStatus(status: ClusterNodeStatus, signal: AbortSignal): Promise<ObservedNode>;
  /** Renews the node's Lease. `wallTimeMs` (Unix ms) is informational: observers use their own clocks. */
  renewLease(wallTimeMs: number, signal: AbortSignal): Promise<void>;
}
