import { ClusterConfiguration, OPERATOR_NAME, POLICIES_ENFORCED_CONDITION } from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES, writeCondition } from "@cluster-os/kube";
import { isNodeReady } from "../plan/kubernetes-node.ts";
import type { ConditionResult } from "../plan/condition-result.ts";
import type { AddonController, Configuration } from "./context.ts";

export const CONFIGURATIONS = resourceOfDefinition<Configuration>(ClusterConfiguration);
const DAEMON_SET = "cluster-os-network-policy";

const DISABLED: ConditionResult = {
  status: "False",
  reason: "Disabled",
  message: `Cluster-OS does not enforce NetworkPolicies in this cluster. To turn that on, run: kubectl patch clusterconfiguration cluster --type=merge -p '{"spec":{"networkPolicies":"Enabled"}}'`,
};

/** Reports whether every Ready node enforces NetworkPolicies. The controller's pod exits on a kernel that cannot. */
export const policyEnforcement: AddonController = ({ client, watch, nodes, configuration, nowIso }) => {
  const sets = watch({
    resource: RESOURCES.daemonSet,
    selection: { namespace: "kube-system", fieldSelector: `metadata.name=${DAEMON_SET}` },
  });
  return async (signal) => {
    const live = configuration();
    if (!live) return;
    const { numberAvailable = 0 } = (sets.list()[0]?.["status"] ?? {}) as { numberAvailable?: number };
    const result =
      live.spec?.networkPolicies === "Enabled"
        ? resultOf(numberAvailable, nodes().filter(isNodeReady).length)
        : DISABLED;
    const condition = {
      type: POLICIES_ENFORCED_CONDITION,
      ...result,
      observedGeneration: live.metadata.generation ?? 0,
    };
    await writeCondition(client, CONFIGURATIONS, live, condition, {
      writer: OPERATOR_NAME,
      nowIso: nowIso(),
      signal,
    });
  };
};

function resultOf(enforcing: number, nodes: number): ConditionResult {
  if (enforcing > 0 && enforcing >= nodes) return { status: "True", reason: "Enforced", message: "" };
  return {
    status: "False",
    reason: "ControllerUnavailable",
    message: `NetworkPolicies are enforced on only ${enforcing} of ${nodes} nodes. The others are starting, need an upgrade, or lack kernel support. See: kubectl logs -n kube-system -l app.kubernetes.io/name=${DAEMON_SET}`,
  };
}
