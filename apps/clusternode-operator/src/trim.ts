import type { ClusterNodeObject } from "@cluster-os/api";
import type { Node } from "@cluster-os/kube";
import { healthOf } from "./plan/kubernetes-node.ts";

/**
 * Trims a ClusterNode to the fields that the operator reads. Hardware, addresses and mesh peers make up most of the object, and
 * for a thousand nodes they would not fit in the operator's memory.
 */
export function trimClusterNode({ status, ...object }: ClusterNodeObject): ClusterNodeObject {
  if (status === undefined) return object;
  const { roles, conditions, jupyter, ingress } = status;
  return {
    ...object,
    status: {
      ...(roles !== undefined && { roles }),
      ...(conditions !== undefined && { conditions }),
      ...(jupyter !== undefined && { jupyter }),
      ...(ingress !== undefined && { ingress }),
    },
  };
}

/** The part of a Kubernetes Node that the operator caches. Of the kubelet's report, that is only the Node's health. */
export function trimNode(node: Node): Node {
  const { apiVersion, kind, metadata, spec } = node;
  return { apiVersion, kind, metadata, ...(spec !== undefined && { spec }), status: healthOf(node) };
}
