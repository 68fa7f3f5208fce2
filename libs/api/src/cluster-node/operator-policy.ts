import { INGRESS_ROUTES } from "../addons/ingress.ts";
import { ClusterNode } from "./cluster-node.ts";
import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { agentLeaseName, agentUser, nodeIndexName, OPERATOR_USER } from "../objects/names.ts";

/** Conditions that the operator owns. */
const OWN_CONDITIONS = ["Ready", "SpecApplied"];

const RBAC = {
  apiGroups: ["rbac.authorization.k8s.io"],
  resources: ["clusterroles", "clusterrolebindings", "roles", "rolebindings"],
} as const;

/**
 * Returns the policy that restricts clusternode-operator by name prefix and by field, which RBAC cannot do. The operator may
 * delete only objects that are named after a node. In a ClusterNode, it may write only its own conditions and finalizer.
 */
export function operatorPolicyObjects(): readonly PlainObject[] {
  const others = `.?conditions.orValue([]).filter(c, !(c.type in ${JSON.stringify(OWN_CONDITIONS)}))`;
  return admissionPolicy({
    name: "cluster-os-clusternode-operator",
    matchCondition: `request.userInfo.username == "${OPERATOR_USER}"`,
    rules: [
      { ...RBAC, operations: ["DELETE"] },
      { apiGroups: ["coordination.k8s.io"], resources: ["leases"], operations: ["DELETE"] },
      { apiGroups: [""], resources: ["configmaps"], operations: ["UPDATE"] },
      {
        apiGroups: [ClusterNode.group],
        resources: [ClusterNode.plural, `${ClusterNode.plural}/status`],
        operations: ["UPDATE"],
      },
      { apiGroups: ["apps"], resources: ["deployments"], operations: ["UPDATE"] },
    ],
    validations: [
      {
        expression:
          'request.resource.resource != "deployments" || dyn(object).spec.template == dyn(oldObject).spec.template',
        message: "clusternode-operator may not change the pods of a Deployment",
      },
      {
        expression: `request.resource.group != "${RBAC.apiGroups[0]}" || request.name.startsWith("${agentUser("")}")`,
        message: "clusternode-operator may delete only the RBAC objects of node-agents",
      },
      {
        expression: `request.resource.resource != "leases" || request.name.startsWith("${agentLeaseName("")}")`,
        message: "clusternode-operator may delete only the Leases of node-agents",
      },
      {
        expression: `request.resource.resource != "configmaps" || request.name.matches("^${nodeIndexName(0).replace("0", "[0-9]+")}$") || request.name == "${INGRESS_ROUTES.name}"`,
        message: "clusternode-operator may update only the ConfigMaps of node indexes and Ingress routes",
      },
      {
        expression: `request.resource.resource != "${ClusterNode.plural}" || object.?spec == oldObject.?spec`,
        message: "clusternode-operator may not change a ClusterNode's spec",
      },
      {
        expression: `request.?subResource.orValue("") != "status" || (object.?status${others} == oldObject.?status${others} && object.?status.?nodeID == oldObject.?status.?nodeID && object.?status.?roles == oldObject.?status.?roles)`,
        message: `in a ClusterNode's status, clusternode-operator may write only the conditions ${OWN_CONDITIONS.join(" and ")}`,
      },
    ],
  });
}
