import {
  ClusterConfiguration,
  ClusterUser,
  FEATURES,
  findChangedPassword,
  findUse,
  NAMESPACE,
  SharedFilesystem,
  SlurmCluster,
  USER_PASSWORDS_SECRET,
  type ClusterUserObject,
  type ListedObject,
} from "@cluster-os/api";
import { RESOURCES, resourceOfDefinition, when, type KubeClient, type Resource } from "@cluster-os/kube";
import { CLUSTER_NODES } from "../kube.ts";

/** The cluster-scoped resources that can hold user data. A user-created namespace stands for everything in it. */
const CLUSTER_SCOPED: readonly Resource[] = [
  resourceOfDefinition(SlurmCluster),
  resourceOfDefinition(ClusterConfiguration),
  RESOURCES.namespace,
  RESOURCES.customResourceDefinition,
  { group: "", version: "v1", kind: "PersistentVolume", plural: "persistentvolumes", namespaced: false },
];
/**
 * The system has only a few objects of each kind in `default`, so a page of this size includes a user's object if there is one.
 */
const PAGE_SIZE = 100;

interface ResourceList {
  readonly resources: readonly {
    readonly name: string;
    readonly kind: string;
    readonly namespaced: boolean;
    readonly verbs: readonly string[];
  }[];
}

/** Describes user data in this cluster, or returns undefined if it is unused. Needs the administrator's kubeconfig. */
export async function detectUsage(kube: KubeClient): Promise<string | undefined> {
  const ofFeatures = await listFeatureObjects(kube);
  const featureUse = findUse(ofFeatures) ?? (await detectChangedPassword(kube, ofFeatures));
  if (featureUse !== undefined) return featureUse;
  for (const resource of CLUSTER_SCOPED) {
    const use = findUse((await kube.list(resource)).items);
    if (use !== undefined) return use;
  }
  for (const resource of await namespacedResources(kube)) {
    const use = findUse((await kube.list(resource, { namespace: "default", limit: PAGE_SIZE })).items);
    if (use !== undefined) return use;
  }
  // Last, because there may be thousands.
  const { items: nodes } = await kube.list(CLUSTER_NODES);
  // Without a SharedFilesystem, it is unknown whether Ceph's data includes users' files.
  const isDescribed = ofFeatures.some(({ kind }) => kind === SharedFilesystem.kind);
  const holder = isDescribed ? undefined : nodes.find(({ status }) => status?.storage?.fsid !== undefined);
  return holder ? `shared storage data on ${holder.metadata.name}` : findUse(nodes);
}

async function detectChangedPassword(
  kube: KubeClient,
  objects: readonly ListedObject[],
): Promise<string | undefined> {
  const users = objects.filter(({ kind }) => kind === ClusterUser.kind) as readonly ClusterUserObject[];
  if (users.length === 0) return undefined;
  const secret = await kube.find(RESOURCES.secret, { name: USER_PASSWORDS_SECRET, namespace: NAMESPACE });
  return findChangedPassword(users, secret?.data ?? {});
}

/** A kind whose CRD is not installed yet has no objects. Any other error is thrown, so the cluster does not count as unused. */
async function listFeatureObjects(kube: KubeClient): Promise<readonly ListedObject[]> {
  const lists = FEATURES.flatMap(({ definitions }) => definitions).map((definition) =>
    kube.list(resourceOfDefinition(definition)).then(
      ({ items }): readonly ListedObject[] => items,
      when((error) => error.isNotFound, []),
    ),
  );
  return (await Promise.all(lists)).flat();
}

/** Discovers all namespaced resources that can be listed, including custom ones, except for events. */
async function namespacedResources(kube: KubeClient): Promise<readonly Resource[]> {
  const { groups } = await kube.request<{
    readonly groups: readonly { readonly preferredVersion: { readonly groupVersion: string } }[];
  }>("list the API's groups", { method: "GET", path: "/apis" });
  // The metrics API stores nothing, and it fails for a while after its node dies.
  const versions = groups
    .map(({ preferredVersion }) => preferredVersion.groupVersion)
    .filter((version) => !version.startsWith("metrics.k8s.io/"));
  const lists = await Promise.all(
    ["v1", ...versions].map(async (groupVersion) => {
      const path = groupVersion === "v1" ? "/api/v1" : `/apis/${groupVersion}`;
      const list = await kube.request<ResourceList>(`list ${groupVersion}`, { method: "GET", path });
      return resourcesOf(groupVersion, list);
    }),
  );
  return lists.flat();
}

function resourcesOf(groupVersion: string, { resources }: ResourceList): readonly Resource[] {
  const [version = "", group = ""] = groupVersion.split("/").reverse();
  return resources
    .filter(({ name, namespaced, verbs }) => namespaced && verbs.includes("list") && name !== "events")
    .map(({ name, kind }) => ({ group, version, kind, plural: name, namespaced: true }));
}
