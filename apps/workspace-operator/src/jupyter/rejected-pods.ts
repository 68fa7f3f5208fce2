/**
 * An upgrade changes a node's build label and restarts its kubelet, which then stops the pods of the previous build. Their
 * Deployments replace them, but Kubernetes would list the stopped pods forever.
 */
import { JUPYTER_BUILD_LABEL } from "@cluster-os/api";
import { when } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { type Pod, PODS } from "../volumes/objects.ts";

/** Pods that should run forever, and have ended. This leaves out users' finished Jobs, which can be many. */
const ENDED_SERVICES = "spec.restartPolicy=Always,status.phase!=Pending,status.phase!=Running";

/** If the container was running, its exit code decides the phase, and the pod has no reason. */
export function isRejected({ spec, status }: Pod): boolean {
  const needsBuild = spec.nodeSelector?.[JUPYTER_BUILD_LABEL] !== undefined;
  const hasEnded = status?.phase === "Failed" || status?.phase === "Succeeded";
  return needsBuild && hasEnded && (status.reason === undefined || status.reason === "NodeAffinity");
}

export async function deleteRejectedPods({ client }: WorkspaceContext, signal: AbortSignal): Promise<void> {
  const { items } = await client.list(PODS, { fieldSelector: ENDED_SERVICES, signal });
  for (const { metadata } of items.filter(isRejected)) {
    await client
      .delete(PODS, metadata, { preconditions: { uid: metadata.uid ?? "" }, signal })
      .catch(when<void>((error) => error.isNotFound, undefined));
  }
}
