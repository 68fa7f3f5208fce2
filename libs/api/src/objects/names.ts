/** The namespace of all namespaced Cluster-OS objects. */
export const NAMESPACE = "cluster-os";

/** The group in the client certificates of the servers' bootstrap. */
export const SERVERS_GROUP = "cluster-os:servers";

/** The field manager of bootstrap's writes. */
export const BOOTSTRAP_MANAGER = "cluster-os-bootstrap";

/** The group in every node-agent's client certificate. Permissions are granted per user, not to the group. */
export const AGENTS_GROUP = "cluster-os:node-agents";

/** Name of the operator's Deployment, service account and Lease. */
export const OPERATOR_NAME = "clusternode-operator";

/** The Kubernetes user of clusternode-operator. */
export const OPERATOR_USER = `system:serviceaccount:${NAMESPACE}:${OPERATOR_NAME}`;

/** Name of workspace-operator's Deployment, service account and Lease. */
export const WORKSPACE_OPERATOR_NAME = "workspace-operator";

/** The Kubernetes user of workspace-operator. */
export const WORKSPACE_OPERATOR_USER = `system:serviceaccount:${NAMESPACE}:${WORKSPACE_OPERATOR_NAME}`;

/** The Kubernetes user of a node's node-agent. */
export function agentUser(nodeName: string): string {
  return `cluster-os:node:${nodeName}`;
}

/** The Kubernetes user of a server's bootstrap. */
export function serverUser(nodeName: string): string {
  return `cluster-os:server:${nodeName}`;
}

/** Name of the Lease that a node's node-agent renews. */
export function agentLeaseName(nodeName: string): string {
  return `node-${nodeName}`;
}

/** Returns the node whose agent renews this Lease, or undefined for any other Lease. */
export function nodeOfAgentLease(leaseName: string): string | undefined {
  return leaseName.startsWith("node-") ? leaseName.slice("node-".length) : undefined;
}

/** Name of the object that reserves a node index. */
export function nodeIndexName(index: number): string {
  return `node-index-${index}`;
}

/** Blocks the deletion of a ClusterNode until the operator has cleaned up the node's other objects. */
export const CLUSTER_NODE_FINALIZER = "cluster-os.dev/clusternode";

/** Name of the object that lists the control-plane nodes. */
export const ROLES_OBJECT = "control-plane-roles";

/** Annotation of that object with which an administrator pauses autopilot. Its value is the reason. */
export const AUTOPILOT_PAUSE_ANNOTATION = "cluster-os.dev/autopilot-pause";

/** Name of the object that records the merge decision about another cluster. */
export const MERGE_OBJECT = "cluster-merger";

/** Label of that object while the cluster rejects writes because it is about to merge into another. */
export const MERGE_FROZEN_LABEL = "cluster-os.dev/frozen";

/**
 * Annotation of that object with which an administrator abandons this cluster and all its data. It is removed
 * if no merge follows.
 */
export const ABANDONED_ANNOTATION = "cluster-os.dev/given-up";

/** Name of the object that records the target Kubernetes version and the upgrade's progress. */
export const UPGRADE_OBJECT = "kubernetes-upgrade";

/**
 * ClusterNode label with which an administrator takes a node out of the control plane, for example before
 * maintenance. The value is `when-replaced`, or `anyway` to proceed even without a replacement.
 */
export const RETIRING_LABEL = "cluster-os.dev/retiring";

/** The corresponding roles that a node publishes while it leaves the cluster. */
export const RETIRING_ROLES = { "when-replaced": "retiring", anyway: "retiring-anyway" } as const;
export type Retiring = keyof typeof RETIRING_ROLES;

/**
 * Label with a prefix of the node ID. The whole ID is too long for a label, and the prefix is enough for a
 * lookup.
 */
export const NODE_ID_LABEL = "cluster-os.dev/node-id";

/** Kubernetes' standard zone label, in a ClusterNode's spec and on its Node. An empty value means no zone. */
export const ZONE_LABEL = "topology.kubernetes.io/zone";

/** Label with a node's index. */
export const INDEX_LABEL = "cluster-os.dev/index";

/**
 * Label of an index object whose node was removed. The index is quarantined, because other nodes may still
 * send to its addresses, and the node's objects are not recreated.
 */
export const QUARANTINED_LABEL = "cluster-os.dev/resting";

/** Annotation of such an object with the start of the quarantine, in RFC 3339. */
export const QUARANTINED_SINCE_ANNOTATION = "cluster-os.dev/resting-since";

/** Label of a revocation object. Its value is the node's name. */
export const REVOKED_LABEL = "cluster-os.dev/revoked";

/** Name of a node's revocation object. Each node has at most one. */
export function revocationName(nodeName: string): string {
  return `node-revoked-${nodeName}`;
}

/**
 * Annotation of a former server's revocation object: when the keys that it held were replaced, in RFC 3339.
 * Until an administrator sets it, the other servers have the condition RootKeysExposed.
 */
export const KEYS_REPLACED_ANNOTATION = "cluster-os.dev/root-keys-replaced";

/** Label of the ClusterNode of a node that is waiting for approval. */
export const PENDING_LABEL = "cluster-os.dev/pending";

/**
 * Annotations of such a ClusterNode: the node's public key, and the time of its last join request in RFC
 * 3339.
 */
export const NODE_ID_ANNOTATION = "cluster-os.dev/node-id";
export const APPLIED_AT_ANNOTATION = "cluster-os.dev/applied-at";

/** Label of a Secret that holds a join key of the cluster; its value is the key's number. */
export const JOIN_KEY_LABEL = "cluster-os.dev/join-key";

/** Name of that Secret. */
export function joinKeyName(sequence: number): string {
  return `join-key-${sequence}`;
}

/** Label of the audit log's objects. */
export const AUDIT_LABEL = "cluster-os.dev/audit";

/** Name of the object that holds an entry of the audit log. */
export function auditName(sequence: number): string {
  return `audit-${String(sequence).padStart(10, "0")}`;
}

/** The Kubernetes user of a node's kubelet. */
export function kubeletUser(nodeName: string): string {
  return `system:node:${nodeName}`;
}

/** The label's value for a node ID: its first 32 hexadecimal digits. */
export function nodeIdLabel(nodeId: string): string {
  return nodeId.replace(/^ed25519:/, "").slice(0, 32);
}

/** The standard label on every object that Cluster-OS creates. */
export const MANAGED_BY: Readonly<Record<string, string>> = { "app.kubernetes.io/managed-by": "cluster-os" };
