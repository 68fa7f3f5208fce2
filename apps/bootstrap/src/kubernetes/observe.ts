import { RETIRING_ROLES } from "@cluster-os/api";
import { nodeName, type NodeId } from "@cluster-os/identity";
import type { Distribution, EtcdMemberStatus, NodePlacement } from "@cluster-os/kubernetes";
import { podNetwork } from "@cluster-os/mesh";
import type { GossipedNode } from "../server/autopilot/autopilot.ts";
import type { OtherServer } from "../time/clock-watch.ts";
import type { View } from "../view.ts";
import { balancedServers } from "./balanced-servers.ts";
import type { KubernetesObserved } from "./plan.ts";

/** Builds the Kubernetes planner's inputs from this node's view of the cluster. */
export function observeKubernetes(
  view: View,
  self: NodeId,
  isMeshUp: boolean,
): Omit<KubernetesObserved, "record"> {
  const { epoch, initialiser, isEstablished } = view.epoch;
  return {
    self,
    isReachable: view.selfIndex !== undefined && isMeshUp,
    servers: view.servers,
    rolesEpoch: view.rolesEpoch,
    epoch,
    initialiser,
    isEstablished,
    readyServers: view.readyServers(epoch),
  };
}

/** The other servers that are alive, whether or not they are ready. */
export function liveServers(view: View, self: NodeId): readonly OtherServer[] {
  return view
    .members()
    .filter(
      ({ member: { status, nodeId } }) => status === "alive" && nodeId !== self && view.isServer(nodeId),
    )
    .map(({ member: { nodeId, name }, meshAddress }) => ({ nodeId, name, meshAddress }));
}

/** Returns the names of the other servers that do not report a ready API server. */
export function unreadyServers(view: View, self: NodeId): readonly string[] {
  const ready = view.readyServers(view.epoch.epoch);
  return view.servers.filter((server) => server !== self && !ready.includes(server)).map(nodeName);
}

/** Returns this node's Kubernetes configuration: its name, addresses and API servers. */
export function placementOf(view: View, self: NodeId, meshMtu: number): NodePlacement {
  const { addressPlan, selfIndex, selfAddress } = view;
  if (!addressPlan || selfIndex === undefined || selfAddress === undefined) {
    throw new Error("this node cannot join Kubernetes because it has no index yet");
  }
  return {
    nodeName: nodeName(self),
    index: selfIndex,
    meshAddress: selfAddress,
    podNetwork: podNetwork(addressPlan, selfIndex),
    meshMtu,
    addressPlan,
    servers: balancedServers(view),
  };
}

/** Returns etcd's members with their node names. A member that never started has no name, and is identified by its address. */
export async function namedMembers(
  distribution: Pick<Distribution, "status">,
  view: View,
  signal: AbortSignal,
): Promise<readonly EtcdMemberStatus[]> {
  const { etcdMembers } = await distribution.status(signal);
  return etcdMembers.map((member) =>
    member.name === "" ? { ...member, name: view.nameAt(member.address) ?? "" } : member,
  );
}

/** Returns the admitted nodes as autopilot's input, without those that gossip reports as left. An unseen node counts as failed. */
export function autopilotNodes(view: View): readonly GossipedNode[] {
  const { epoch } = view.epoch;
  const members = new Map(view.members().map(({ member }) => [member.nodeId, member]));
  return view.roster().flatMap(({ nodeId, index, hasLeft, isUnseen = false }) => {
    if (hasLeft) return [];
    const { status = "failed", description } = members.get(nodeId) ?? {};
    return {
      nodeId,
      rank: index,
      isUnseen,
      isAlive: status === "alive",
      isFailed: status === "failed",
      isReady: description?.kubernetes.state === "ready" && description.kubernetes.epoch === epoch,
      limits: description?.serverLimits,
      replacesUnfitServers: description?.replacesUnfitServers ?? false,
      ...retirementIn(description?.roles ?? []),
    };
  });
}

/** Reads the retirement state from a node's gossiped roles. */
function retirementIn(roles: readonly string[]): {
  readonly isRetiring: boolean;
  readonly mayReduce: boolean;
} {
  const mayReduce = roles.includes(RETIRING_ROLES.anyway);
  return { isRetiring: mayReduce || roles.includes(RETIRING_ROLES["when-replaced"]), mayReduce };
}
