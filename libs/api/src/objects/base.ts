import { loadBalancerPolicyObjects } from "../addons/load-balancer.ts";
import { FEATURES } from "../features/features.ts";
import { ClusterConfiguration } from "../cluster-configuration/cluster-configuration.ts";
import { ClusterNode } from "../cluster-node/cluster-node.ts";
import { crdOf } from "../resources/crd.ts";
import type { ResourceDefinition } from "../resources/resource-definition.ts";
import { recordPolicyObjects } from "./audit.ts";
import { agentPolicyObjects } from "./agent-policy.ts";
import { kubeletAccessObjects } from "./kubelet-access.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "./names.ts";
import { mergePolicyObjects } from "./merge-policy.ts";
import { operatorPolicyObjects } from "../cluster-node/operator-policy.ts";
import { revocationPolicyObjects } from "./revocation.ts";
import { serverAccessObjects } from "./server-access.ts";
import { workspaceOperatorPolicyObjects } from "./workspace-operator-policy.ts";

/** Every custom resource of Cluster-OS. */
export const RESOURCE_DEFINITIONS: readonly ResourceDefinition[] = [
  ClusterConfiguration,
  ClusterNode,
  ...FEATURES.flatMap(({ definitions }) => definitions),
];

/** Returns the objects that must exist before the first node is admitted, in apply order. The chart is installed after them. */
export function baseObjects(): readonly PlainObject[] {
  return [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE, labels: MANAGED_BY } },
    ...RESOURCE_DEFINITIONS.map((definition) => crdOf(definition)),
    ...serverAccessObjects(),
    ...kubeletAccessObjects(),
  ];
}

/** Returns the admission policies, which are installed by the Helm chart. */
export function admissionPolicyObjects(): readonly PlainObject[] {
  return [
    ...agentPolicyObjects(),
    ...operatorPolicyObjects(),
    ...revocationPolicyObjects(),
    ...recordPolicyObjects(),
    ...mergePolicyObjects(),
    ...loadBalancerPolicyObjects(),
    ...workspaceOperatorPolicyObjects(),
    ...FEATURES.flatMap(({ policies }) => policies),
  ];
}
