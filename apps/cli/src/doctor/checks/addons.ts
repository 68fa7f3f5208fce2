import { ClusterConfigurationSpecSchema, findCondition, POLICIES_ENFORCED_CONDITION } from "@cluster-os/api";
import { ingressProblems } from "../../cluster/ingress.ts";
import { finding, type Finding } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

/** How long the policy controller may take to start on a new node. */
const START_MS = 300_000;

/** For an upgraded cluster whose administrator has not chosen yet. */
export function adviseAddons({ configuration }: Pick<HostFacts, "configuration">): readonly Finding[] {
  const spec = ClusterConfigurationSpecSchema.safeParse(configuration?.spec).data;
  if (!spec) return [];
  return [
    ...(spec.ingress ? [] : [finding("ingress-off", "Ingresses are not enabled")]),
    ...(spec.loadBalancers ? [] : [finding("load-balancers-off", "LoadBalancer Services are not enabled")]),
    ...(spec.networkPolicies ? [] : [finding("network-policies-off", "NetworkPolicies are not enabled")]),
  ];
}

export function checkIngresses({ configuration }: Pick<HostFacts, "configuration">): readonly Finding[] {
  return ingressProblems(configuration).map(({ message }) => finding("ingress-not-served", message));
}

export function checkNetworkPolicies({
  configuration,
  nowMs,
}: Pick<HostFacts, "configuration" | "nowMs">): readonly Finding[] {
  const condition = findCondition(configuration?.status?.conditions, POLICIES_ENFORCED_CONDITION);
  if (condition?.reason !== "ControllerUnavailable") return [];
  if (nowMs - Date.parse(condition.lastTransitionTime) < START_MS) return [];
  return [finding("network-policies-not-enforced", condition.message)];
}
