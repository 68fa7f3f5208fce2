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

/** Where people's objects are that are in no namespace. A namespace that somebody made tells of all that is in it. */
const CLUSTERED: readonly Resource[] = [
  resourceOfDefinition(SlurmCluster),
  resourceOfDefinition(ClusterConfiguration),
  RESOURCES.namespace,
  RESOURCES.customResourceDefinition,
  { group: "", version: "v1", kind: "PersistentVolume", plural: "persistentvolumes", namespaced: false },
];
/** Of one kind the system itself has a few objects in the namespace `default`: among so many there is a user's, if there is one. */
const ENOUGH = 100;

interface ResourceList {
  readonly resources: readonly {
    readonly name: string;
    readonly kind: string;
    readonly namespaced: boolean;
    readonly verbs: readonly string[];
  }[];
}

/** What a user made in this cluster, in words; undefined where it is as it was founded. Needs the administrator's access. */
export async function lookForUse(kube: KubeClient): Promise<string | undefined> {
  const ofFeatures = await listFeatureObjects(kube);
  const featureUse = findUse(ofFeatures) ?? (await lookForChangedPassword(kube, ofFeatures));
  if (featureUse !== undefined) return featureUse;
  for (const resource of CLUSTERED) {
    const use = findUse((await kube.list(resource)).items);
    if (use !== undefined) return use;
  }
  for (const resource of await namespacedResources(kube)) {
    const use = findUse((await kube.list(resource, { namespace: "default", limit: ENOUGH })).items);
    if (use !== undefined) return use;
  }
  // Last, for there may be thousands.
  const { items: nodes } = await kube.list(CLUSTER_NODES);
  // Without a SharedFilesystem, nothing says whether Ceph's data includes users' files.
  const isDescribed = ofFeatures.some(({ kind }) => kind === SharedFilesystem.kind);
  const holder = isDescribed ? undefined : nodes.find(({ status }) => status?.storage?.fsid !== undefined);
  return holder ? `shared storage data on ${holder.metadata.name}` : findUse(nodes);
}

async function lookForChangedPassword(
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

/** Every kind of object that the namespace `default` may have, whoever defined it, but events. */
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
