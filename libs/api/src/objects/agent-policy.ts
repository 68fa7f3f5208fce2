import { ClusterNode } from "../cluster-node/cluster-node.ts";
import { LEASE_SECONDS_MAX } from "../slurm/schema/controller.ts";
import { SLURM_CLUSTER_NAME } from "../slurm/slurm-cluster.ts";
import { admissionPolicy } from "./admission-policy.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import { agentLeaseName, AGENTS_GROUP, agentUser, NAMESPACE } from "./names.ts";
import { slurmLeaseName } from "../slurm/names.ts";

/** The conditions by which other components evaluate a node. A node must not set them on itself. */
const PROTECTED_CONDITIONS = ["Ready", "SpecApplied", "Member", "IdentityVerified", "RootKeysExposed"];

const NODE = `request.userInfo.username.replace("${agentUser("")}", "", 1)`;

/**
 * The holder may renew or release the SLURM controller's Lease. Only the operator sets a new holder or epoch.
 */
const RENEWS_CONTROLLER = [
  `request.name == "${slurmLeaseName(SLURM_CLUSTER_NAME)}"`,
  'request.operation == "UPDATE"',
  `oldObject.?spec.?holderIdentity.orValue("") == ${NODE}`,
  `object.?spec.?holderIdentity.orValue("") in [${NODE}, ""]`,
  "object.?spec.?leaseTransitions == oldObject.?spec.?leaseTransitions",
  // The lease is extended while node-agent restarts.
  `object.?spec.?leaseDurationSeconds.orValue(0) <= ${LEASE_SECONDS_MAX}`,
  "object.metadata.?annotations == oldObject.metadata.?annotations",
].join(" && ");

/**
 * The resources that a node-agent may write, and how their names derive from its user name. This duplicates
 * RBAC as a second defence.
 */
const WRITABLE = {
  clusternodes: { name: nameAfter(""), what: "its own ClusterNode" },
  leases: {
    name: `request.namespace == "${NAMESPACE}" && (${nameAfter(agentLeaseName(""))} || ${RENEWS_CONTROLLER})`,
    what: "its own Lease, and the SLURM controller's Lease while it holds that",
  },
} as const;

/**
 * Stops a node-agent from writing conditions that other components own, which RBAC cannot express because it
 * has no field-level rules. Otherwise a compromised node could report itself Ready. The policy also limits
 * each agent to its own objects, in case a role ever grants too much.
 */
export function agentPolicyObjects(): readonly PlainObject[] {
  const operations = ["CREATE", "UPDATE", "DELETE"] as const;
  return admissionPolicy({
    name: "cluster-os-node-agents",
    matchCondition: `"${AGENTS_GROUP}" in request.userInfo.groups`,
    rules: [
      {
        apiGroups: [ClusterNode.group],
        resources: [ClusterNode.plural, `${ClusterNode.plural}/status`],
        operations,
      },
      { apiGroups: ["coordination.k8s.io"], resources: ["leases"], operations },
    ],
    validations: [
      ...Object.entries(WRITABLE).map(([resource, { name, what }]) => ({
        expression: `request.resource.resource != "${resource}" || (${name})`,
        message: `a node-agent may write only ${what}`,
      })),
      {
        expression: `request.resource.resource != "${ClusterNode.plural}" || request.?subResource.orValue("") == "status"`,
        message: "a node-agent may write only the status of its ClusterNode",
      },
      ...PROTECTED_CONDITIONS.map((type) => ({
        expression: `request.resource.resource != "${ClusterNode.plural}" || ${conditionsOf("object", type)} == ${conditionsOf("oldObject", type)}`,
        message: `node-agent may not write the condition ${type}`,
      })),
    ],
  });
}

function nameAfter(prefix: string): string {
  return `request.name == request.userInfo.username.replace("${agentUser("")}", "${prefix}", 1)`;
}

function conditionsOf(object: string, type: string): string {
  return `${object}.?status.?conditions.orValue([]).filter(c, c.type == "${type}")`;
}
