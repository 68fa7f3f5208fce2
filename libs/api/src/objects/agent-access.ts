import { featureAgentRules } from "../features/features.ts";
import { ClusterNode } from "../cluster-node/cluster-node.ts";
import { grant, type PlainObject } from "./kubernetes-object.ts";
import { agentLeaseName, agentUser, MANAGED_BY, NAMESPACE } from "./names.ts";

/**
 * The permissions of one node-agent: the status of its own ClusterNode, its own Lease, and what the features add. They name the
 * user, not the group, so deleting a node's objects revokes them at once, whatever certificate it still holds.
 */
export function agentAccessObjects(nodeName: string): readonly PlainObject[] {
  const name = agentUser(nodeName);
  const subject = { kind: "User", name } as const;
  const { group, plural } = ClusterNode;
  const features = featureAgentRules(nodeName);
  return [
    ...grant({
      name,
      labels: MANAGED_BY,
      subject,
      rules: [
        { apiGroups: [group], resources: [plural], resourceNames: [nodeName], verbs: ["get"] },
        {
          apiGroups: [group],
          resources: [`${plural}/status`],
          resourceNames: [nodeName],
          verbs: ["get", "patch", "update"],
        },
        ...features.cluster,
      ],
    }),
    ...grant({
      name,
      namespace: NAMESPACE,
      labels: MANAGED_BY,
      subject,
      rules: [
        {
          apiGroups: ["coordination.k8s.io"],
          resources: ["leases"],
          resourceNames: [agentLeaseName(nodeName)],
          verbs: ["get", "patch", "update"],
        },
        ...features.namespaced,
      ],
    }),
  ];
}
