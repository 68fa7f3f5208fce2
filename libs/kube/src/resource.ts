import type { ResourceDefinition } from "@cluster-os/api";
import type { AnyObject, KubeObject, ObjectName } from "./object.ts";
import type {
  CertificateSigningRequest,
  ConfigMap,
  EndpointSlice,
  Event,
  Lease,
  Node,
  Secret,
} from "./well-known.ts";

/** A kind of object and where the API serves it. `T` is the type of its objects. */
export interface Resource<T extends KubeObject = AnyObject> {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  /** Never set. It only carries the type parameter. */
  readonly objectType?: T;
}

/** Returns the resource for a CustomResourceDefinition. */
export function resourceOfDefinition<T extends KubeObject = AnyObject>(
  definition: Pick<ResourceDefinition, "group" | "version" | "kind" | "plural" | "scope">,
): Resource<T> {
  const { group, version, kind, plural, scope } = definition;
  return { group, version, kind, plural, namespaced: scope === "Namespaced" };
}

const clusterScoped = <T extends KubeObject = AnyObject>(
  group: string,
  version: string,
  kind: string,
  plural: string,
): Resource<T> => ({
  group,
  version,
  kind,
  plural,
  namespaced: false,
});
const namespaced = <T extends KubeObject = AnyObject>(
  group: string,
  version: string,
  kind: string,
  plural: string,
): Resource<T> => ({ group, version, kind, plural, namespaced: true });

const RBAC = "rbac.authorization.k8s.io";
const ADMISSION = "admissionregistration.k8s.io";

/** The built-in resources that this project reads or writes. */
export const RESOURCES = {
  namespace: clusterScoped("", "v1", "Namespace", "namespaces"),
  node: clusterScoped<Node>("", "v1", "Node", "nodes"),
  pod: namespaced("", "v1", "Pod", "pods"),
  service: namespaced("", "v1", "Service", "services"),
  serviceAccount: namespaced("", "v1", "ServiceAccount", "serviceaccounts"),
  configMap: namespaced<ConfigMap>("", "v1", "ConfigMap", "configmaps"),
  secret: namespaced<Secret>("", "v1", "Secret", "secrets"),
  endpointSlice: namespaced<EndpointSlice>("discovery.k8s.io", "v1", "EndpointSlice", "endpointslices"),
  deployment: namespaced("apps", "v1", "Deployment", "deployments"),
  daemonSet: namespaced("apps", "v1", "DaemonSet", "daemonsets"),
  statefulSet: namespaced("apps", "v1", "StatefulSet", "statefulsets"),
  job: namespaced("batch", "v1", "Job", "jobs"),
  podDisruptionBudget: namespaced("policy", "v1", "PodDisruptionBudget", "poddisruptionbudgets"),
  networkPolicy: namespaced("networking.k8s.io", "v1", "NetworkPolicy", "networkpolicies"),
  priorityClass: clusterScoped("scheduling.k8s.io", "v1", "PriorityClass", "priorityclasses"),
  lease: namespaced<Lease>("coordination.k8s.io", "v1", "Lease", "leases"),
  event: namespaced<Event>("events.k8s.io", "v1", "Event", "events"),
  role: namespaced(RBAC, "v1", "Role", "roles"),
  roleBinding: namespaced(RBAC, "v1", "RoleBinding", "rolebindings"),
  clusterRole: clusterScoped(RBAC, "v1", "ClusterRole", "clusterroles"),
  clusterRoleBinding: clusterScoped(RBAC, "v1", "ClusterRoleBinding", "clusterrolebindings"),
  certificateSigningRequest: clusterScoped<CertificateSigningRequest>(
    "certificates.k8s.io",
    "v1",
    "CertificateSigningRequest",
    "certificatesigningrequests",
  ),
  customResourceDefinition: clusterScoped(
    "apiextensions.k8s.io",
    "v1",
    "CustomResourceDefinition",
    "customresourcedefinitions",
  ),
  admissionPolicy: clusterScoped(ADMISSION, "v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies"),
  admissionPolicyBinding: clusterScoped(
    ADMISSION,
    "v1",
    "ValidatingAdmissionPolicyBinding",
    "validatingadmissionpolicybindings",
  ),
} as const;

/** "apps/v1", or "v1" for the core group: the apiVersion of a resource's objects. */
export function apiVersionOf({ group, version }: Pick<Resource, "group" | "version">): string {
  return group === "" ? version : `${group}/${version}`;
}

/**
 * Finds an object's resource in `others` and {@link RESOURCES}. Throws if it is in neither, because the plural cannot be
 * derived from the kind.
 */
export function resourceOf(
  object: Pick<KubeObject, "apiVersion" | "kind">,
  others: readonly Resource<KubeObject>[] = [],
): Resource<KubeObject> {
  const isOf = (resource: Resource<KubeObject>): boolean =>
    resource.kind === object.kind && apiVersionOf(resource) === object.apiVersion;
  const resource = [...others, ...Object.values(RESOURCES)].find(isOf);
  if (resource === undefined)
    throw new RangeError(
      `no resource is known for ${object.apiVersion} ${object.kind}: add it to RESOURCES, or give it with the object`,
    );
  return resource;
}

/**
 * Returns the path of a collection, an object or a subresource, such as `/apis/apps/v1/namespaces/a/deployments/b/status`.
 * Without a namespace, the collection of a namespaced resource spans all namespaces.
 */
export function pathOf(
  resource: Resource<KubeObject>,
  object: Partial<ObjectName> = {},
  subresource?: string,
): string {
  const { name, namespace } = object;
  if (name !== undefined && resource.namespaced && namespace === undefined)
    throw new RangeError(`${resource.kind} ${name}: its namespace is missing`);
  const root = resource.group === "" ? `/api/${resource.version}` : `/apis/${apiVersionOf(resource)}`;
  const parts = [
    ...(resource.namespaced && namespace !== undefined ? ["namespaces", segment(namespace)] : []),
    resource.plural,
    ...(name === undefined ? [] : [segment(name)]),
    ...(subresource === undefined ? [] : [subresource]),
  ];
  return [root, ...parts].join("/");
}

/** Encodes a name as one path segment. Kubernetes allows colons in some names, but never a slash. */
function segment(name: string): string {
  if (name === "" || name === "." || name === ".." || name.includes("/"))
    throw new RangeError(`"${name}" is not a name of an object`);
  return encodeURIComponent(name);
}
