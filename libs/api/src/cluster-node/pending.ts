import { CLUSTER_NODE_API_VERSION, ClusterNode, type ClusterNodeObject } from "./cluster-node.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { APPLIED_AT_ANNOTATION, MANAGED_BY, NODE_ID_ANNOTATION, PENDING_LABEL } from "../objects/names.ts";

/**
 * Builds the ClusterNode of a node that is waiting for approval. Such a node has no permissions and no Lease.
 */
export function pendingNodeObject(
  nodeName: string,
  nodeId: string,
  appliedAt: string,
): ClusterNodeObject & PlainObject {
  return {
    apiVersion: CLUSTER_NODE_API_VERSION,
    kind: ClusterNode.kind,
    metadata: {
      name: nodeName,
      labels: { ...MANAGED_BY, [PENDING_LABEL]: "true" },
      annotations: { [NODE_ID_ANNOTATION]: nodeId, [APPLIED_AT_ANNOTATION]: appliedAt },
    },
    spec: {},
  };
}
