import type { ListedObject } from "../features/feature.ts";
import { FEATURES } from "../features/features.ts";
import { ClusterConfiguration } from "../cluster-configuration/cluster-configuration.ts";
import { ClusterNode, type ClusterNodeSpec, type ClusterNodeStatus } from "../cluster-node/cluster-node.ts";
import { apiVersionOf } from "../resources/resource-definition.ts";
import { BOOTSTRAP_MANAGER, MANAGED_BY, NAMESPACE, ZONE_LABEL } from "./names.ts";

/** The namespaces of the system. Objects in them never count as users' objects. */
export const SYSTEM_NAMESPACES: readonly string[] = [
  "kube-system",
  "kube-public",
  "kube-node-lease",
  NAMESPACE,
];

/** The namespace `default` and the objects that Kubernetes creates in it, as "kind name". */
const BUILT_IN_OBJECTS: ReadonlySet<string> = new Set([
  "Namespace default",
  "ConfigMap kube-root-ca.crt",
  "ServiceAccount default",
  "Service kubernetes",
  "Endpoints kubernetes",
  "EndpointSlice kubernetes",
]);

/** Matches the names of the CRDs that Cluster-OS and k3s install. */
const BUILT_IN_CRDS = /\.(cluster-os\.dev|cattle\.io)$/;

/** The kinds that Cluster-OS creates and administrators edit. Such an object counts as use only once it was edited. */
const EDITABLE_KINDS: readonly string[] = [ClusterConfiguration.kind, ClusterNode.kind];

/**
 * Describes the first object that shows that the cluster is in use, or returns undefined. Objects that every new cluster has do
 * not count.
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
  // A volume that Cluster-OS provisioned has our label, but holds a user's data.
  if (kind === "PersistentVolume") return `${kind} ${name}`;
  if (kind === ClusterNode.kind && hasLocalFiles(object)) return `users' files on ${name}`;
  if (EDITABLE_KINDS.includes(kind) && isEdited(object)) return `the changed spec of ${kind} ${name}`;
  const isOurs = Object.entries(MANAGED_BY).every(([label, value]) => labels?.[label] === value);
  if (isOurs || isBuiltIn(object)) return undefined;
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}

/** Whether the spec was edited. A ClusterNode's spec starts empty, except for a zone label from the node's config file. */
function isEdited(object: ListedObject): boolean {
  const { kind, metadata } = object;
  if (kind !== ClusterNode.kind) return (metadata.generation ?? 1) > 1;
  const { spec = {} } = object as ListedObject & { readonly spec?: ClusterNodeSpec };
  const { labels = {}, ...others } = spec;
  const written = Object.keys(labels).filter((label) => label !== ZONE_LABEL || !isZoneFromConfig(metadata));
  return written.length > 0 || Object.keys(others).length > 0;
}

function isZoneFromConfig({ managedFields = [] }: ListedObject["metadata"]): boolean {
  return managedFields.some(({ manager, fieldsV1 }) => {
    const fields = fieldsV1 as { "f:spec"?: { "f:labels"?: Readonly<Record<string, unknown>> } } | undefined;
    return (
      manager === BOOTSTRAP_MANAGER && fields?.["f:spec"]?.["f:labels"]?.[`f:${ZONE_LABEL}`] !== undefined
    );
  });
}

function isBuiltIn({ kind, metadata: { name, namespace } }: ListedObject): boolean {
  if (SYSTEM_NAMESPACES.includes(kind === "Namespace" ? name : (namespace ?? ""))) return true;
  if (kind === "Event" || (kind === "CustomResourceDefinition" && BUILT_IN_CRDS.test(name))) return true;
  return BUILT_IN_OBJECTS.has(`${kind} ${name}`);
}

function hasLocalFiles(node: ListedObject): boolean {
  const { status } = node as ListedObject & { readonly status?: ClusterNodeStatus };
  return status?.accounts?.hasLocalFiles === true;
}
