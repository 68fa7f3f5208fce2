/** Changes to Nodes and their pods. An object that no longer exists is not an error. */
import { RESOURCES, when, type KubeClient, type ObjectName } from "@cluster-os/kube";

export const ignoreNotFound = when((error) => error.isNotFound, undefined);

/** Returns the Node's address inside the cluster, if it has one. */
export async function nodeAddress(
  api: KubeClient,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const node = await api.find(RESOURCES.node, { name }, { signal });
  return node?.status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

/** Changes a Node with a JSON merge patch. */
export async function patchNode(
  api: KubeClient,
  name: string,
  patch: object,
  signal: AbortSignal,
): Promise<void> {
  await api.patch(RESOURCES.node, { name }, patch, { signal }).catch(ignoreNotFound);
}

/** Returns false if `resourceVersion` is given and the Node has changed since. */
export function deleteNode(
  api: KubeClient,
  name: string,
  signal: AbortSignal,
  resourceVersion?: string,
): Promise<boolean> {
  const options = { signal, ...(resourceVersion !== undefined && { preconditions: { resourceVersion } }) };
  return api
    .delete(RESOURCES.node, { name }, options)
    .catch(ignoreNotFound)
    .then(
      () => true,
      when((error) => error.isConflict, false),
    );
}

/** Deletes a pod without waiting for its kubelet. Use it only for pods that no longer run. */
export async function forceDeletePod(api: KubeClient, pod: ObjectName, signal: AbortSignal): Promise<void> {
  await api.delete(RESOURCES.pod, pod, { gracePeriodSeconds: 0, signal }).catch(ignoreNotFound);
}

export async function forceDeletePodsOn(
  api: KubeClient,
  nodeName: string,
  signal: AbortSignal,
): Promise<void> {
  const { items } = await api.list(RESOURCES.pod, { fieldSelector: `spec.nodeName=${nodeName}`, signal });
  await Promise.all(items.map(({ metadata }) => forceDeletePod(api, metadata, signal)));
}
