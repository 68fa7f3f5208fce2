import {
  parseQuantity,
  podSizeOf,
  readPlaceholder,
  SLURM_CLUSTER_NAME,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import type { KubeObject, Node, Store } from "@cluster-os/kube";
import type { BorrowObserved } from "@cluster-os/slurm";
import { compareText } from "@cluster-os/std";
import { allows } from "./constraints.ts";
import { isPlaceholder, poolPodOf, type Pod, type PodSummary } from "./pods.ts";

export interface PoolStores {
  readonly pods: Store<Pod>;
  readonly nodes: Store<Node>;
  readonly clusterNodes: Store<ClusterNodeObject>;
  readonly clusterUsers: Store<ClusterUserObject>;
  readonly slurmClusters: Pick<Store<KubeObject & Pick<SlurmClusterObject, "status">>, "get">;
}

/** Translates the cached objects for the plan. A node is in the pool if its node-agent reports one. */
export function observePool(stores: PoolStores): Pick<BorrowObserved, "nodes" | "waiting"> {
  const users = new Set(stores.clusterUsers.list().flatMap(({ status }) => status?.uid ?? []));
  const placeholders = new Map(
    stores.pods
      .list()
      .filter(isPlaceholder)
      .map((pod) => [pod.spec?.nodeName, pod]),
  );
  const pods = stores.pods
    .list()
    .toSorted((one, other) => compareText(ageOf(one), ageOf(other)))
    .flatMap((pod) => (pod.summary ? { ...pod.summary, pod: poolPodOf(pod, pod.summary, users) } : []));
  const byNode = Map.groupBy(pods, ({ node }) => node);
  const isConfined = stores.slurmClusters.get(SLURM_CLUSTER_NAME)?.status?.jobConfinement?.mode === "Enabled";
  const nodes = stores.clusterNodes.list().flatMap(({ metadata: { name }, status }) => {
    const allocatable = stores.nodes.get(name)?.status?.allocatable;
    if (!status?.slurm?.pool || !allocatable) return [];
    // Confined jobs get whole cores.
    const cores = isConfined ? status.capabilities?.cpuTopology?.cores : undefined;
    return {
      name,
      threads: cores ? Math.max(1, Math.floor(status.slurm.pool.cpus / cores)) : 1,
      allocatable: podSizeOf(allocatable),
      status: status.slurm.pool,
      placeholder: readPlaceholder(placeholders.get(name)),
      pods: (byNode.get(name) ?? []).map(({ pod }) => pod),
    };
  });
  const waiting = pods.flatMap(({ pod, constraints, requests, isGated }) => {
    if (!constraints) return [];
    const accepts = (name: string): boolean => {
      const node = stores.nodes.get(name);
      return (
        node !== undefined && allows(constraints, node) && hasOthers(node, byNode.get(name) ?? [], requests)
      );
    };
    return { ...pod, accepts, isGated };
  });
  return { nodes, waiting };
}

function ageOf({ metadata }: Pod): string {
  return `${metadata.creationTimestamp} ${metadata.name}`;
}

/** Whether the node has the requested resources that cannot be borrowed, such as GPUs. */
function hasOthers(node: Node, placed: readonly PodSummary[], requests: PodSummary["requests"]): boolean {
  const { cpu: _cpu, memory: _memory, ...others } = requests;
  return Object.entries(others).every(
    ([name, amount]) =>
      placed.reduce((sum, pod) => sum + (pod.requests[name] ?? 0), amount) <=
      (parseQuantity(node.status?.allocatable?.[name]) ?? 0),
  );
}
