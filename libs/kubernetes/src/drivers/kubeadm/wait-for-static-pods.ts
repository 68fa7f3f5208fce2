import type { KubeObject } from "@cluster-os/kube";
import type { BasePlacement } from "../../distribution.ts";
import { CONTROL_PLANE_PODS } from "../../settings.ts";
import { openAdminClient } from "../admin-client.ts";
import type { Context } from "../context.ts";
import { waitForLocalEtcd } from "../etcd/wait-for-local-etcd.ts";
import { pollOn } from "../host/timeouts.ts";
import { runningContainers } from "./containers.ts";
import { waitForLocalApiServer } from "./wait-for-local-api-server.ts";

/**
 * Waits until the control plane is ready in the static pods of the running kubelet. Another version of the kubelet may compute
 * other UIDs for the same manifests. It then replaces the containers, and until it does, the old ones pass every health check.
 */
export async function waitForStaticPods(
  context: Context,
  placement: BasePlacement,
  signal: AbortSignal,
): Promise<void> {
  const { nodeName } = placement;
  const api = await openAdminClient(context.host);
  const areCurrent = async (): Promise<boolean> => {
    // This is the kubelet's own list. The mirror pods in the API may still be those of the old kubelet.
    const call = { method: "GET", path: `/api/v1/nodes/${nodeName}/proxy/pods` } as const;
    const { items } = await api.request<{ items: readonly KubeObject[] | null }>(
      "list the kubelet's pods",
      call,
      { signal },
    );
    for (const name of CONTROL_PLANE_PODS) {
      const pod = items?.find(
        ({ metadata }) => metadata.namespace === "kube-system" && metadata.name === `${name}-${nodeName}`,
      );
      if (pod?.metadata.uid === undefined) return false;
      const own = await runningContainers(context, [name], signal, pod.metadata.uid);
      if (own.length === 0 || (await runningContainers(context, [name], signal)).length > own.length)
        return false;
    }
    return true;
  };
  await pollOn(context.host, areCurrent, {
    what: 'the new kubelet to run etcd and the control plane; see "journalctl -u kubelet"',
    timeoutMs: 180_000,
    everyMs: 1000,
    signal,
  });
  await waitForLocalEtcd(context, nodeName, signal);
  await waitForLocalApiServer(context, placement, signal);
}
