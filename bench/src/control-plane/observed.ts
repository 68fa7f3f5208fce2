import type { ServerApi } from "./server-api.ts";

interface NodeObject {
  readonly metadata: { readonly name: string };
  readonly status: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly lastHeartbeatTime: string;
    }[];
  };
}

interface NodeLease {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly renewTime?: string };
}

const NODE_LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

/** Lists the Ready nodes whose kubelet has written its status or renewed its Lease since `sinceMs` (Unix time). */
export async function readyNodes(api: ServerApi, sinceMs: number): Promise<readonly string[]> {
  const nodes = await api.get<{ readonly items: readonly NodeObject[] }>("/api/v1/nodes");
  const leases =
    sinceMs > 0 ? await api.get<{ readonly items: readonly NodeLease[] }>(NODE_LEASES) : undefined;
  const renewals = new Map(leases?.items.map(({ metadata, spec }) => [metadata.name, spec.renewTime]));
  return (nodes?.items ?? [])
    .filter((node) => isReady(node, renewals.get(node.metadata.name), sinceMs))
    .map(({ metadata }) => metadata.name);
}

function isReady({ status }: NodeObject, renewTime: string | undefined, sinceMs: number): boolean {
  const ready = status.conditions?.find(({ type }) => type === "Ready");
  if (ready?.status !== "True") return false;
  // The condition's timestamp has a resolution of one second.
  if (Date.parse(ready.lastHeartbeatTime) >= sinceMs - 1000) return true;
  return renewTime !== undefined && Date.parse(renewTime) >= sinceMs;
}

/** Returns a Lease's holder: "HOST_UUID" for Kubernetes' controllers, or the pod name for a Cluster-OS operator. */
export async function holderOf(api: ServerApi, namespace: string, name: string): Promise<string | undefined> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}`;
  return (await api.get<{ readonly spec: { readonly holderIdentity?: string } }>(path))?.spec.holderIdentity;
}

interface Members {
  readonly members: readonly {
    readonly ID: string;
    readonly name: string;
    readonly isLearner?: boolean;
  }[];
}

/** Returns the IDs of etcd's voters by node name. The map is empty if etcd does not respond. */
export async function votersOf(api: ServerApi): Promise<ReadonlyMap<string, string>> {
  const found = await api.etcd<Members>("cluster/member/list");
  const voters = (found?.members ?? []).filter(({ isLearner }) => isLearner !== true);
  return new Map(voters.map(({ name, ID }) => [name, ID]));
}

/** Transfers etcd's leadership to the member on `node`, unless it already leads. Only the current leader accepts this call. */
export async function transferEtcdLeadership(apis: readonly ServerApi[], node: string): Promise<void> {
  for (const api of apis) {
    const targetID = (await votersOf(api)).get(node);
    const status = await api.etcd<{ readonly leader: string; readonly header: { member_id: string } }>(
      "maintenance/status",
    );
    if (targetID === undefined || status === undefined || status.leader === targetID) continue;
    if (status.leader === status.header.member_id)
      await api.etcd("maintenance/transfer-leadership", { targetID });
  }
}
