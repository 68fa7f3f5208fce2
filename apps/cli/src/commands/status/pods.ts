import type { ClusterProblem } from "@cluster-os/api";
import { RESOURCES } from "@cluster-os/kube/resource";
import { tryApi } from "../../cluster/api-call.ts";
import type { Host } from "../../cluster/hosts.ts";

/** Counted from the end of the pod's grace period. */
const STUCK_MS = 120_000;
const MAX_PODS = 10;

interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string | undefined;
    readonly deletionTimestamp?: string | undefined;
    readonly finalizers?: readonly string[] | undefined;
  };
  readonly spec?: { readonly nodeName?: string | undefined } | undefined;
}

/** Needs root on a server, and is empty otherwise. */
export async function readStuckPods(
  server: Host | undefined,
  nowMs: number,
): Promise<readonly ClusterProblem[]> {
  if (!server) return [];
  const list = await tryApi(server, { what: "list pods", timeoutSeconds: 4 }, (client) =>
    client.list(RESOURCES.pod, { resourceVersion: "0" }),
  ).catch(() => undefined);
  return stuckPods(list?.items ?? [], nowMs);
}

export function stuckPods(pods: readonly Pod[], nowMs: number): readonly ClusterProblem[] {
  const kind = "pod-terminating";
  const stuck = pods.flatMap(
    ({ metadata: { name, namespace, deletionTimestamp, finalizers = [] }, spec }) => {
      const lateMs = deletionTimestamp === undefined ? 0 : nowMs - Date.parse(deletionTimestamp);
      if (lateMs < STUCK_MS) return [];
      const node = spec?.nodeName;
      const what = `the pod ${namespace}/${name} has been stuck in Terminating for ${Math.floor(lateMs / 60_000)} min`;
      const why =
        finalizers.length > 0
          ? `it has the finalizers ${finalizers.join(", ")}`
          : `start ${node} if it is off, or run \`cluster-os doctor\` there`;
      return { kind, node, message: `${what}; ${why}` };
    },
  );
  const more = stuck.length - MAX_PODS;
  return more > 0 ? [...stuck.slice(0, MAX_PODS), { kind, message: `${more} more pods are stuck` }] : stuck;
}
