/** Deletes the pods that hold a mount which their node has replaced. Their files would never work again. */
import { posix } from "node:path";
import { type ClusterNodeObject, directoriesOf, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { feed, keyOf, when } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { type Pod, PODS } from "./objects.ts";

export interface Remount {
  /** By the node's clock, like the start times of its containers. */
  readonly at: string;
  /** The names of the shared homes. Other entries of /home are local. */
  readonly homes: readonly string[];
  /** Returns the host path of the volume that is bound to a claim, given as "namespace/name". */
  readonly pathOfClaim: (key: string) => string | undefined;
}

/** Whether a container that started before the remount is running, in a pod that uses the shared file system. */
export function isStale({ metadata, spec, status }: Pod, { at, homes, pathOfClaim }: Remount): boolean {
  // Start times have whole seconds.
  const remountedAt = Math.floor(Date.parse(at) / 1000) * 1000;
  const isOld = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ state }) => Date.parse(state?.running?.startedAt ?? "") < remountedAt,
  );
  if (!isOld || metadata.deletionTimestamp !== undefined) return false;
  const roots = [STORAGE_MOUNT_POINT, "/shared", ...homes.map((name) => `/home/${name}`)];
  return (spec.volumes ?? []).some((volume) => {
    const name = volume.ephemeral
      ? `${metadata.name}-${volume.name}`
      : volume.persistentVolumeClaim?.claimName;
    const path =
      name === undefined
        ? volume.hostPath?.path
        : pathOfClaim(keyOf({ namespace: metadata.namespace, name }));
    if (path === undefined) return false;
    const directory = posix.normalize(`${path}/`);
    return directory === "/home/" || roots.some((root) => directory.startsWith(`${root}/`));
  });
}

export function addStalePodRemover(context: WorkspaceContext): void {
  const { client, clusterNodes, claims, volumes, events } = context;
  const remountOf = (node: ClusterNodeObject | undefined): string | undefined =>
    node?.status?.storage?.home?.remountedAt;
  const pathOfClaim = (key: string): string | undefined =>
    volumes.store.get(claims.store.get(key)?.spec.volumeName ?? "")?.spec.hostPath?.path;

  const controller = context.addController("stale-pods", async (nodeName, signal) => {
    const at = remountOf(clusterNodes.store.get(nodeName));
    if (at === undefined) return;
    const homes = directoriesOf(clusterNodes.store.list())?.homes?.map(({ name }) => name) ?? [];
    // Remounts are rare, so pods are listed then and not cached.
    const { items } = await client.list(PODS, { fieldSelector: `spec.nodeName=${nodeName}`, signal });
    for (const pod of items.filter((one) => isStale(one, { at, homes, pathOfClaim }))) {
      const { uid = "" } = pod.metadata;
      await client
        .delete(PODS, pod.metadata, { preconditions: { uid }, signal })
        .catch(when<void>((error) => error.isNotFound, undefined));
      const note = `Deleted because node ${nodeName} mounted the shared file system again, and the pod held the previous mount.`;
      events.record(pod, { type: "Warning", reason: "StorageRemounted", action: "Delete", note });
    }
  });
  feed(clusterNodes, controller, {
    when: (change) => change.kind !== "updated" || remountOf(change.object) !== remountOf(change.previous),
  });
}
