import type { Condition } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import type { Heartbeat } from "@cluster-os/reconcile";
import { kubernetesNodeProblem } from "./kubernetes-node.ts";
import type { ConditionResult } from "./condition-result.ts";

/** The fields of a condition that readiness depends on. */
export type ConditionView = Pick<Condition, "type" | "status"> &
  Partial<Pick<Condition, "reason" | "message">>;

export interface ReadinessObserved {
  /** The state of node-agent's Lease. */
  readonly heartbeat: Exclude<Heartbeat, "unjudged">;
  /** The conditions that other components report for the node. */
  readonly conditions: readonly ConditionView[];
  readonly node: Node | undefined;
  /** The boot ID that node-agent reports in its Lease. */
  readonly bootId?: string | undefined;
}

/** The conditions that must be True for a node to be Ready, in the order in which an administrator would check them. */
const REQUIRED = ["MeshConnected", "KubernetesReady"];

/**
 * Computes a ClusterNode's Ready condition. A missing heartbeat gives Unknown, not False, because a dead node cannot be
 * distinguished from an unreachable one. Kubernetes' node controller does the same. A node that has left or was revoked is
 * known not to be Ready.
 */
export function planReadiness(observed: ReadinessObserved): ConditionResult {
  const member = observed.conditions.find(({ type }) => type === "Member");
  if (member?.status === "False") {
    const message = member.message ?? "the node is not a member of the cluster";
    return { status: "False", reason: member.reason ?? "NoMember", message };
  }
  if (observed.heartbeat === "never") {
    return {
      status: "Unknown",
      reason: "NeverReported",
      message: "node-agent has not reported yet",
    };
  }
  if (observed.heartbeat === "expired") {
    return {
      status: "Unknown",
      reason: "HeartbeatExpired",
      message: "node-agent stopped renewing its lease",
    };
  }
  for (const type of REQUIRED) {
    const condition = observed.conditions.find((candidate) => candidate.type === type);
    if (condition?.status === "True") continue;
    const message = condition?.message ?? `condition ${type} is not reported`;
    return { status: "False", reason: condition?.reason ?? `${type}Missing`, message };
  }
  // Checked last: slurm-operator takes these reasons to mean that everything above is healthy.
  const problem = kubernetesNodeProblem(observed.node, observed.bootId);
  if (problem) return problem;
  return { status: "True", reason: "NodeReady", message: "heartbeat, mesh and Kubernetes are healthy" };
}
