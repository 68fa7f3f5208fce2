import type { ListedObject } from "../features/feature.ts";
import { FEATURES } from "../features/features.ts";
import { ClusterConfiguration } from "../resources/cluster-configuration.ts";
import { ClusterNode, type ClusterNodeSpec, type ClusterNodeStatus } from "../resources/cluster-node.ts";
import { apiVersionOf } from "../resources/resource-definition.ts";
import { BOOTSTRAP_MANAGER, MANAGED_BY, NAMESPACE, ZONE_LABEL } from "./names.ts";

/** Namespaces that every cluster has, and in which nothing is a user's. */
export const SYSTEM_NAMESPACES: readonly string[] = [
  "kube-system",
  "kube-public",
  "kube-node-lease",
  NAMESPACE,
];

/** What Kubernetes makes by itself in the namespace `default`, and the namespace itself: "kind name". */
const BORN: ReadonlySet<string> = new Set([
  "Namespace default",
  "ConfigMap kube-root-ca.crt",
  "ServiceAccount default",
  "Service kubernetes",
  "Endpoints kubernetes",
  "EndpointSlice kubernetes",
]);

/** Definitions that this system brings, and k3s. */
const BROUGHT = /\.(cluster-os\.dev|cattle\.io)$/;

/** Our own objects that people change: what counts is whether anybody did. */
const EDITED: readonly string[] = [ClusterConfiguration.kind, ClusterNode.kind];

/**
 * Whether a cluster is in use, by the objects that it lists outside of the system's namespaces: the first thing that a user made, in
 * words. What every cluster has from the start does not count.
 */
export function findUse(objects: readonly ListedObject[]): string | undefined {
  for (const object of objects) {
    const use = useOf(object);
    if (use !== undefined) return use;
  }
  return undefined;
}

function useOf(object: ListedObject): string | undefined {
  const { kind, metadata } = object;
  const { name, namespace, labels } = metadata;
  const feature = FEATURES.find(({ definitions }) =>
    definitions.some((one) => one.kind === kind && apiVersionOf(one) === object.apiVersion),
  );
  if (feature) return feature.useOf(object);
  // A volume that Cluster-OS provisioned carries our label, but holds a user's data.
  if (kind === "PersistentVolume") return `${kind} ${name}`;
  if (kind === ClusterNode.kind && hasLocalFiles(object)) return `users' files on ${name}`;
  if (EDITED.includes(kind) && isEdited(object)) return `the changed spec of ${kind} ${name}`;
  const isOurs = Object.entries(MANAGED_BY).every(([label, value]) => labels?.[label] === value);
  if (isOurs || isBorn(object)) return undefined;
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}

/** A node's spec is empty until somebody writes it; its zone may be there by its machine's own file. */
function isEdited(object: ListedObject): boolean {
  const { kind, metadata } = object;
  if (kind !== ClusterNode.kind) return (metadata.generation ?? 1) > 1;
  const { spec = {} } = object as ListedObject & { readonly spec?: ClusterNodeSpec };
  const { labels = {}, ...others } = spec;
  const written = Object.keys(labels).filter((label) => label !== ZONE_LABEL || !isOwnZone(metadata));
  return written.length > 0 || Object.keys(others).length > 0;
}

function isOwnZone({ managedFields = [] }: ListedObject["metadata"]): boolean {
  return managedFields.some(({ manager, fieldsV1 }) => {
    const fields = fieldsV1 as { "f:spec"?: { "f:labels"?: Readonly<Record<string, unknown>> } } | undefined;
    return (
      manager === BOOTSTRAP_MANAGER && fields?.["f:spec"]?.["f:labels"]?.[`f:${ZONE_LABEL}`] !== undefined
    );
  });
}

function isBorn({ kind, metadata: { name, namespace } }: ListedObject): boolean {
  if (SYSTEM_NAMESPACES.includes(kind === "Namespace" ? name : (namespace ?? ""))) return true;
  if (kind === "Event" || (kind === "CustomResourceDefinition" && BROUGHT.test(name))) return true;
  return BORN.has(`${kind} ${name}`);
}

function hasLocalFiles(node: ListedObject): boolean {
  const { status } = node as ListedObject & { readonly status?: ClusterNodeStatus };
  return status?.accounts?.hasLocalFiles === true;
}
