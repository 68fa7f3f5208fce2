/**
 * An upgrade changes a node's build label and restarts its kubelet, which then fails the pods of the previous build. Their
 * Deployments replace them, but Kubernetes would list the failed pods forever.
 */
import { JUPYTER_BUILD_LABEL } from "@cluster-os/api";
import { when } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { type Pod, PODS } from "../volumes/objects.ts";

export function isRejected({ spec, status }: Pod): boolean {
  const needsBuild = spec.nodeSelector?.[JUPYTER_BUILD_LABEL] !== undefined;
  return needsBuild && status?.phase === "Failed" && status.reason === "NodeAffinity";
}

export async function deleteRejectedPods({ client }: WorkspaceContext, signal: AbortSignal): Promise<void> {
  const { items } = await client.list(PODS, { fieldSelector: "status.phase=Failed", signal });
  for (const { metadata } of items.filter(isRejected)) {
    await client
      .delete(PODS, metadata, { preconditions: { uid: metadata.uid ?? "" }, signal })
      .catch(when<void>((error) => error.isNotFound, undefined));
  }
}
