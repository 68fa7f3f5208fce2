import type { NodeId } from "@cluster-os/identity";
import type { Instant } from "@cluster-os/std";
import type { ServerLimits } from "../fitness.ts";
import { DEFAULT_VOTER_THRESHOLDS, type VoterThresholds } from "../voter-count.ts";

/** An admitted node that has not left, as seen through gossip. */
export interface AutopilotNode {
  readonly nodeId: NodeId;
  /** The node's index. Among equal nodes, the lower index is chosen first. */
  readonly rank: number;
  /** The node's zone, if configured. Nodes in one zone are expected to fail together. */
  readonly zone?: string;
  readonly isAlive: boolean;
  /** Whether Kubernetes works on the node. */
  readonly isReady: boolean;
  /** Since when the node has been continuously ready and not failed. Undefined if it is not. */
  readonly wellSince?: Instant;
  /** Since when gossip has considered the node failed. Undefined if it does not. */
  readonly failedSince?: Instant;
  /** Whether the node should give up the control plane, because it is drained or about to leave. */
  readonly isRetiring: boolean;
  /** Whether it retires only for maintenance. It is expected back, so the control plane does not shrink for it. */
  readonly isDrained?: boolean;
  /** Whether an administrator allowed its demotion even without a replacement. */
  readonly mayReduce?: boolean;
  /** Whether its Kubernetes has an older minor version than the servers', which prevents it from joining them. */
  readonly isOutdated?: boolean;
  /** What makes it a worse server than an ordinary PC. */
  readonly limits?: ServerLimits;
  /**
   * Whether it bootstrapped the cluster with a version that replaces unfit servers. Upgraded clusters have no
   * such node.
   */
  readonly replacesUnfitServers?: boolean;
  /** How often its promotion failed. */
  readonly setbacks: number;
}

/** An etcd member, as reported by etcd. */
export interface AutopilotVoter {
  readonly nodeId: NodeId;
  readonly isLearner: boolean;
  /** Whether it responds and knows a leader. */
  readonly isHealthy: boolean;
  /** When `isHealthy` last changed. */
  readonly since: Instant;
}

export interface AutopilotPolicy {
  /** The maximum number of voters: 1, 3 or 5. */
  readonly maxVoters: number;
  /** The cluster sizes at which the number of voters grows. */
  readonly thresholds: VoterThresholds;
  /** How long a voter must be unresponsive before it counts as permanently failed, in milliseconds. */
  readonly graceMs: number;
  /** How long a worker must be healthy before it may become a server. */
  readonly stabilisationMs: number;
  /** How long a node that is being promoted may be failed before another one is chosen. */
  readonly joinerGraceMs: number;
  /** How long a promotion may take. */
  readonly joinPatienceMs: number;
}

export const DEFAULT_AUTOPILOT_POLICY: AutopilotPolicy = {
  maxVoters: 5,
  thresholds: DEFAULT_VOTER_THRESHOLDS,
  graceMs: 300_000,
  stabilisationMs: 30_000,
  joinerGraceMs: 20_000,
  joinPatienceMs: 300_000,
};

export interface AutopilotObserved {
  readonly nodes: readonly AutopilotNode[];
  /** The servers according to the current roles. */
  readonly servers: readonly NodeId[];
  /** When this node first saw the current roles. */
  readonly rolesSince: Instant;
  /** Undefined or empty while etcd does not report its members. */
  readonly voters: readonly AutopilotVoter[] | undefined;
  /** The reason for which an administrator paused autopilot, or undefined. */
  readonly pause?: string;
  readonly policy: AutopilotPolicy;
}

/** A change to the control plane. Every change except `bury` starts a new roles epoch. */
export type AutopilotAction =
  | { readonly kind: "none" }
  /** A worker becomes a server. */
  | { readonly kind: "promote"; readonly nodeId: NodeId }
  /** A worker replaces a failed server, in one epoch. */
  | { readonly kind: "replace"; readonly lost: NodeId; readonly nodeId: NodeId }
  /** A failed server loses its role without a replacement. */
  | { readonly kind: "drop"; readonly nodeId: NodeId }
  /** A live server becomes a worker. */
  | { readonly kind: "demote"; readonly nodeId: NodeId }
  /** A promotion that did not complete is cancelled. */
  | { readonly kind: "withdraw"; readonly nodeId: NodeId }
  /** An unresponsive former server is removed from etcd and Kubernetes. */
  | { readonly kind: "bury"; readonly nodeId: NodeId };

export interface AutopilotPlan {
  readonly action: AutopilotAction;
  /** A readable reason for the action, or for taking none. */
  readonly reason: string;
  /** The end of the period that the plan is waiting for, if any. */
  readonly waitUntil?: Instant;
  /** Whether the right nodes are servers and all are healthy, so that nothing is pending. */
  readonly isSettled?: boolean;
  /** The target number of voters for this cluster size. */
  readonly wanted: number;
  /** A retiring server that must stay because it has no replacement. An administrator can force its demotion. */
  readonly held?: NodeId;
}

/** Returns the servers after an action. */
export function serversAfter(servers: readonly NodeId[], action: AutopilotAction): readonly NodeId[] {
  switch (action.kind) {
    case "none":
    case "bury":
      return servers;
    case "promote":
      return [...servers, action.nodeId];
    case "replace":
      return [...servers.filter((server) => server !== action.lost), action.nodeId];
    case "drop":
    case "demote":
    case "withdraw":
      return servers.filter((server) => server !== action.nodeId);
    default:
      return action satisfies never;
  }
}
