import { CLUSTER_NODE_API_VERSION, ClusterNode, type ClusterNodeObject } from "./cluster-node.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { APPLY_ROLES_ANNOTATION } from "./node-roles.ts";
import {
  agentLeaseName,
  CLUSTER_NODE_FINALIZER,
  INDEX_LABEL,
  MANAGED_BY,
  NAMESPACE,
  NODE_ID_LABEL,
  nodeIdLabel,
  nodeIndexName,
  QUARANTINED_LABEL,
  QUARANTINED_SINCE_ANNOTATION,
} from "../objects/names.ts";

/** Seconds after its last renewal at which a node's Lease has expired. */
export const AGENT_LEASE_SECONDS = 15;

/**
 * Builds an admitted node's initial ClusterNode. It has its finalizer from the start, so that even an
 * immediate deletion cleans up the node's other objects.
 */
export function clusterNodeObject(nodeName: string): ClusterNodeObject & PlainObject {
  return {
    apiVersion: CLUSTER_NODE_API_VERSION,
    kind: ClusterNode.kind,
    metadata: {
      name: nodeName,
      labels: MANAGED_BY,
      annotations: { [APPLY_ROLES_ANNOTATION]: "true" },
      finalizers: [CLUSTER_NODE_FINALIZER],
    },
    spec: {},
  };
}

/**
 * Builds node-agent's heartbeat Lease. It is created in advance, so that the agent needs no permission to
 * create Leases.
 */
export function nodeLeaseObject(nodeName: string): PlainObject {
  return {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: { name: agentLeaseName(nodeName), namespace: NAMESPACE, labels: MANAGED_BY },
    spec: { holderIdentity: nodeName, leaseDurationSeconds: AGENT_LEASE_SECONDS },
  };
}

/** `holderIdentity` of a node's Lease: the node's name and, after an underscore, the kernel's boot ID. */
export function agentLeaseHolder(nodeName: string, bootId: string | undefined): string {
  return bootId === undefined ? nodeName : `${nodeName}_${bootId}`;
}

/** The boot ID in {@link agentLeaseHolder}. Undefined if there is none, as with an older node-agent. */
export function bootIdOfLeaseHolder(holder: string | undefined): string | undefined {
  return holder?.split("_")[1];
}

/**
 * Builds the object that reserves an index for a node. Creation is atomic, so only one node gets the index.
 * The object is immutable, so that an update cannot take it over.
 */
export function nodeIndexObject(index: number, nodeId: string): PlainObject {
  const labels = { ...MANAGED_BY, [INDEX_LABEL]: String(index), [NODE_ID_LABEL]: nodeIdLabel(nodeId) };
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: nodeIndexName(index), namespace: NAMESPACE, labels },
    data: { nodeID: nodeId },
    immutable: true,
  };
}

/** Quarantines the index of a removed node, because other nodes may still send to its addresses. */
export function quarantinePatch(nowIso: string) {
  return {
    metadata: {
      labels: { [QUARANTINED_LABEL]: "true" },
      annotations: { [QUARANTINED_SINCE_ANNOTATION]: nowIso },
    },
  };
}
