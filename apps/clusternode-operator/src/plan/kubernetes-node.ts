import { KUBERNETES_NODE_REASONS } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import type { ConditionResult } from "./condition-result.ts";

/** The part of a Node's status that shows whether it can run pods. It leaves out times, which change with each report. */
export interface NodeHealth {
  readonly nodeInfo?: { readonly bootID?: string; readonly kubeletVersion?: string };
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly message?: string;
  }[];
}

export function healthOf(node: Node): NodeHealth {
  const { nodeInfo, conditions = [] }: NodeHealth = node.status ?? {};
  return {
    ...(nodeInfo?.bootID && { nodeInfo: { bootID: nodeInfo.bootID } }),
    conditions: conditions
      .filter(({ type }) => type === "Ready")
      .map(({ type, status, message }) => ({ type, status, ...(message && { message }) })),
  };
}

export function isNodeReady(node: Node): boolean {
  return healthOf(node).conditions?.[0]?.status === "True";
}

/** The kubelet's message can list many errors. */
const MESSAGE_MAX = 512;

/**
 * Why the Kubernetes Node cannot run pods; undefined if it can. `bootId` is that of the node's current boot, if known.
 * Kubernetes keeps a Node Ready for most of a minute after the kubelet's last report, which outlasts a quick reboot.
 */
export function kubernetesNodeProblem(
  node: Node | undefined,
  bootId: string | undefined,
): ConditionResult | undefined {
  const { missing, notReady, stale } = KUBERNETES_NODE_REASONS;
  const problem = (reason: string, message: string): ConditionResult => ({
    status: "False",
    reason,
    message: `${message}; if this persists, run "cluster-os doctor" on the node`,
  });
  if (!node) return problem(missing, "the Kubernetes Node does not exist");
  const { nodeInfo, conditions: [ready] = [] } = healthOf(node);
  if (bootId !== undefined && nodeInfo?.bootID !== undefined && nodeInfo.bootID !== bootId)
    return problem(stale, "the kubelet has not updated the Kubernetes Node since the node rebooted");
  if (ready?.status === "True") return undefined;
  const cause = ready?.message?.slice(0, MESSAGE_MAX) ?? "the kubelet has not reported a cause";
  return problem(notReady, `the Kubernetes Node is not Ready (${cause})`);
}
