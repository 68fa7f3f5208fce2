import {
  agentAccessObjects,
  agentLeaseName,
  agentUser,
  INDEX_LABEL,
  kubeletUser,
  NAMESPACE,
  QUARANTINED_LABEL,
  quarantinePatch,
  serverUser,
} from "@cluster-os/api";
import { NodeId, nodeName } from "@cluster-os/identity";
import { resourceOf, RESOURCES, when, type KubeClient, type KubeError } from "@cluster-os/kube";
import { CLUSTER_NODES } from "../kube.ts";

export interface NodeCleanupOptions {
  readonly kube: KubeClient;
  /** The revoked node's name. */
  readonly name: string;
  readonly removeMember: (nodeName: string) => Promise<void>;
  /** The current time, in RFC 3339. */
  readonly nowIso: string;
}

const ignoreNotFound = when<unknown>((error: KubeError) => error.isNotFound, undefined);

/**
 * Deletes a revoked node's API objects, RBAC first, and ignores missing ones. The operator does the same for a manually deleted
 * node, but a revocation must not depend on a pod.
 */
export async function deleteNodeObjects({
  kube,
  name,
  removeMember,
  nowIso,
}: NodeCleanupOptions): Promise<void> {
  // Delete bindings before roles, so that the first call removes the permissions.
  for (const object of [...agentAccessObjects(name)].reverse())
    await kube.delete(resourceOf(object), object.metadata).catch(ignoreNotFound);
  await kube
    .delete(RESOURCES.lease, { name: agentLeaseName(name), namespace: NAMESPACE })
    .catch(ignoreNotFound);
  await removeRequests(kube, name);
  await removeMember(name);
  await quarantineIndex(kube, name, nowIso);
  await kube.delete(CLUSTER_NODES, { name }).catch(ignoreNotFound);
}

/** Deletes the node's certificate requests, so that it cannot fetch a certificate that is still pending. */
async function removeRequests(kube: KubeClient, name: string): Promise<void> {
  const users = [kubeletUser(name), agentUser(name), serverUser(name)];
  for (const { metadata, spec } of (await kube.list(RESOURCES.certificateSigningRequest)).items) {
    const isForAgent = metadata.name.startsWith(`cluster-os-${name}-`);
    if (!isForAgent && !users.includes(spec.username ?? "")) continue;
    await kube.delete(RESOURCES.certificateSigningRequest, metadata).catch(ignoreNotFound);
  }
}

/** Quarantines the node's index, because other nodes may still send to its addresses. */
async function quarantineIndex(kube: KubeClient, name: string, nowIso: string): Promise<void> {
  const { items } = await kube.list(RESOURCES.configMap, {
    namespace: NAMESPACE,
    labelSelector: INDEX_LABEL,
  });
  for (const { metadata, data } of items) {
    const nodeId = NodeId.safeParse(data?.["nodeID"]).data;
    if (nodeId === undefined || nodeName(nodeId) !== name) continue;
    if (metadata.labels?.[QUARANTINED_LABEL] !== undefined) continue;
    await kube.patch(RESOURCES.configMap, metadata, quarantinePatch(nowIso));
  }
}
