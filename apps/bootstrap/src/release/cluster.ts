import {
  mayStop,
  SHARED_FILESYSTEM_NAME,
  SharedFilesystem,
  type SharedFilesystemObject,
  PLACEHOLDER_LABEL,
} from "@cluster-os/api";
import { decodeCbor, encodeCbor, nodeName, type NodeId } from "@cluster-os/identity";
import { resourceOfDefinition, RESOURCES, type KubeClient } from "@cluster-os/kube";
import type { Distribution } from "@cluster-os/kubernetes";
import { describeError, type Clock, type Logger, type Timeouts } from "@cluster-os/std";
import { execa } from "execa";
import { namedMembers, unreadyServers } from "../kubernetes/observe.ts";
import { controlPlaneProblem } from "../kubernetes/renewal.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { ControlPlane } from "../server/control-plane.ts";
import { CLUSTER_NODES, openKube } from "../server/kube.ts";
import type { View } from "../view.ts";
import { mayHaveJobs, type ReleaseNode } from "./plan.ts";
import { NodeProgress, RELEASE_TOPIC, type ReleaseOrder } from "./protocol.ts";
import type { RolloutCluster } from "./rollout.ts";

/** Marks a cordon as the rollout's own. */
const CORDON_ANNOTATION = "cluster-os.dev/cordoned-for-upgrade";
const RESPONSE_TIMEOUT_MS = 10_000;

export interface ClusterOptions {
  readonly self: NodeId;
  readonly view: View;
  readonly distribution: Distribution;
  readonly controlPlane: () => ControlPlane;
  readonly peers: Pick<PeerApiClient, "request">;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Returns the rollout's access to the cluster, through a ready server. */
export function rolloutCluster(
  options: ClusterOptions,
  orderSelf: (order: ReleaseOrder) => Promise<NodeProgress>,
): RolloutCluster {
  const { self, view, distribution, controlPlane, timeouts, clock, logger } = options;
  const kube = (): KubeClient => controlPlane().requireKube();
  return {
    nodes: () => readNodes(kube(), view),
    controlPlaneProblem: async () => {
      const members = await namedMembers(distribution, view, timeouts.signal(RESPONSE_TIMEOUT_MS));
      return controlPlaneProblem(members, unreadyServers(view, self));
    },
    pause: () => controlPlane().autopilot?.pause,
    order: (node, order) =>
      (node.nodeId === self ? orderSelf(order) : orderPeer(options, node, order)).catch((error: unknown) => {
        const fields = { node: node.name, action: order.action, reason: describeError(error) };
        logger[error instanceof PeerApiError ? "warn" : "debug"]("an upgrade order failed", fields);
        return undefined;
      }),
    storage: async () => {
      using admin = await openKube(distribution.adminKubeconfig(), timeouts);
      const resource = resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem);
      const filesystem = await admin.find(resource, { name: SHARED_FILESYSTEM_NAME });
      return (node) => mayStop(filesystem, node, clock.wallTime());
    },
    cordon: (name) => setCordon(kube(), name, true),
    uncordon: (name) => setCordon(kube(), name, false),
    evict: (name) => evict(distribution.adminKubeconfig(), name, timeouts),
    lock: async ({ nodeId }) => (await controlPlane().slot?.tryTake(nodeId)) === true,
    unlock: async ({ nodeId }) => controlPlane().slot?.release(nodeId),
  };
}

async function readNodes(kube: KubeClient, view: View): Promise<readonly ReleaseNode[]> {
  const { items } = await kube.list(CLUSTER_NODES);
  const statuses = new Map(items.map(({ metadata, status }) => [metadata.name, status]));
  const gossiped = new Map(view.members().map(({ member }) => [member.nodeId, member.status]));
  // The roster also has the nodes from which this process has not received gossip yet.
  return view.roster().flatMap(({ nodeId, index }) => {
    const [name, gossip] = [nodeName(nodeId), gossiped.get(nodeId)];
    const status = statuses.get(name);
    if (!status) return [];
    return {
      nodeId,
      name,
      index,
      role: view.isServer(nodeId) ? ("server" as const) : ("worker" as const),
      isAlive: gossip === "alive" || gossip === "suspect",
      version: status.versions?.clusterOs ?? "",
      conditions: (status.conditions ?? []).filter((one) => one.status === "True").map(({ type }) => type),
      hasJobs: mayHaveJobs(status.slurm),
    };
  });
}

async function orderPeer(
  { view, peers, timeouts }: ClusterOptions,
  { nodeId: to }: ReleaseNode,
  order: ReleaseOrder,
): Promise<NodeProgress | undefined> {
  const address = view.find(to)?.meshAddress;
  if (address === undefined) return undefined;
  const signal = timeouts.signal(RESPONSE_TIMEOUT_MS);
  try {
    const response = await peers.request({
      to,
      address,
      topic: RELEASE_TOPIC,
      body: encodeCbor(order),
      signal,
    });
    return NodeProgress.parse(decodeCbor(response));
  } catch (error) {
    if (!(error instanceof PeerApiError && error.status === 404)) throw error;
    return {
      state: "failed",
      what: "its version cannot install bundles; install the packages there with dpkg",
    };
  }
}

/** A cordon of the Node also drains it in SLURM. Unlike one of the ClusterNode, it can be lifted while no operator runs. */
async function setCordon(kube: KubeClient, name: string, isCordoned: boolean): Promise<void> {
  const node = await kube.find(RESOURCES.node, { name });
  if (!node) return;
  const isOwn = node.metadata.annotations?.[CORDON_ANNOTATION] !== undefined;
  if (isCordoned ? node.spec?.unschedulable : !isOwn) return;
  const metadata = { annotations: { [CORDON_ANNOTATION]: isCordoned ? "true" : null } };
  await kube.patch(RESOURCES.node, { name }, { metadata, spec: { unschedulable: isCordoned || null } });
}

/** Like `cluster-os drain`, it respects disruption budgets and does not delete pods without a controller. */
async function evict(kubeconfig: string, name: string, timeouts: Timeouts): Promise<string | undefined> {
  const args = [
    "drain",
    name,
    "--ignore-daemonsets",
    "--delete-emptydir-data",
    `--pod-selector=!${PLACEHOLDER_LABEL}`,
    `--timeout=${timeouts.seconds(8)}s`,
  ];
  const { failed, stderr } = await execa("kubectl", [`--kubeconfig=${kubeconfig}`, "--cache-dir=", ...args], {
    reject: false,
    timeout: timeouts.ms(60_000),
  });
  return failed ? stderr.trim().split("\n").at(-1)?.slice(0, 300) || "kubectl drain failed" : undefined;
}
