import { RESOURCES } from "@cluster-os/kube";
import { PeerApiError } from "../../peer-api/protocol.ts";
import { CLUSTER_NODES } from "../../server/kube.ts";
import type { UpgradeCluster } from "../cluster.ts";
import type { RolloutNode } from "../nodes.ts";
import { mayHaveJobs, type ReleaseNode } from "./plan.ts";
import { isUpdate, NodeProgress, RELEASE_TOPIC, UPDATE_TOPIC, type ReleaseOrder } from "./protocol.ts";

export async function readNodes(cluster: UpgradeCluster): Promise<readonly ReleaseNode[]> {
  const { items } = await cluster.kube.list(CLUSTER_NODES);
  const statuses = new Map(items.map(({ metadata, status }) => [metadata.name, status]));
  const joined = new Set(
    (await cluster.kube.list(RESOURCES.node)).items.map(({ metadata }) => metadata.name),
  );
  return cluster.members().flatMap((member) => {
    const status = statuses.get(member.name);
    if (!status) return [];
    return {
      ...member,
      version: status.versions?.clusterOs ?? "",
      conditions: (status.conditions ?? []).filter((one) => one.status === "True").map(({ type }) => type),
      hasJoined: joined.has(member.name),
      hasJobs: mayHaveJobs(status.slurm),
    };
  });
}

export async function orderPeer(
  cluster: UpgradeCluster,
  { nodeId }: RolloutNode,
  order: ReleaseOrder,
): Promise<NodeProgress> {
  const [topic, what] = isUpdate(order.release)
    ? [
        UPDATE_TOPIC,
        "its version of Cluster-OS does not support Debian updates; upgrade it with a bundle first",
      ]
    : [RELEASE_TOPIC, "its version cannot install bundles; install the packages there with dpkg"];
  try {
    return NodeProgress.parse(await cluster.send(nodeId, topic, order));
  } catch (error) {
    if (!(error instanceof PeerApiError && error.status === 404)) throw error;
    return { state: "failed", what };
  }
}
