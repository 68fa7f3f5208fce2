import type { UpgradeOrder } from "@cluster-os/api";
import type { NodeId } from "@cluster-os/identity";
import { compareVersions } from "@cluster-os/kubernetes";
import {
  describePause,
  MAX_CONCURRENT_FETCHES,
  stopped,
  unreachableServer,
  upgrading,
  waiting,
} from "../nodes.ts";
import type { RolloutNode, Status } from "../nodes.ts";
import type { StoredUpgrade } from "./upgrade-object.ts";

/** A node, as input to the leader's upgrade planner. */
export interface UpgradeNode extends RolloutNode {
  /** Whether it has reported that the package with the desired version is installed. */
  readonly hasPackage: boolean;
  /** Whether its control plane is reported to have the desired version, or it has none. */
  readonly hasControlPlane: boolean;
  /** Whether it is a server that has not reported the end of its kubelet step. Its Node shows the new version before that. */
  readonly mayBeRestarting?: boolean;
  /** Whether its Kubernetes Node is Ready. */
  readonly isReady: boolean;
}

type DesiredUpgrade = Omit<StoredUpgrade, "sha256" | "from" | "ask">;

export interface UpgradeObserved {
  readonly desired: DesiredUpgrade | undefined;
  readonly nodes: readonly UpgradeNode[];
  /** The planning server. */
  readonly self: NodeId;
  /** A problem with etcd or an API server; undefined while all are healthy. */
  readonly healthProblem: string | undefined;
  /** The reason, if an administrator has paused autopilot. */
  readonly pause: string | undefined;
}

export interface UpgradeStep extends Status {
  /** Installing the package changes nothing that runs, so only that part has several nodes. */
  readonly work?: { readonly part: UpgradeOrder["part"]; readonly nodes: readonly UpgradeNode[] };
  /** Set if the upgrade to the next of the `later` versions can start. */
  readonly advances?: true;
}

type IsDue = (node: UpgradeNode) => boolean;

/**
 * Plans the next step of a rolling upgrade. First all nodes install the package, because pods of the new version are scheduled to
 * nodes that are not upgraded yet. Then one node at a time is upgraded: first all control planes, because no kubelet may be newer
 * than any API server, then the kubelets. Nothing starts while anything is unhealthy, so that a failure does not spread.
 */
export function planUpgrade({ desired, nodes, self, healthProblem, pause }: UpgradeObserved): UpgradeStep {
  if (!desired) return { state: "none", what: "no upgrade was requested" };
  if (desired.problem !== undefined) return stopped(desired.problem);
  const isDue: IsDue = ({ version }) => compareVersions(version, desired.version) < 0;
  const isKubeletStep = desired.part === "kubelet" && desired.state !== "done";
  const inProgress = nodes.find(
    (node) => (isDue(node) || (isKubeletStep && node.mayBeRestarting)) && isInProgress(node, desired),
  );
  // Finish a started step first, because it may be the cause of any health problem.
  if (inProgress && desired.part !== undefined)
    return inProgress.isAlive
      ? stepOf(inProgress, desired.part)
      : waiting(`${inProgress.name}, which is being upgraded, is unreachable`);
  const due = nodes.filter(isDue);
  const online = due.filter(({ isAlive }) => isAlive);
  const fetching = online.filter(({ hasPackage }) => !hasPackage).slice(0, MAX_CONCURRENT_FETCHES);
  if (fetching.length > 0)
    return {
      ...upgrading(`installing the package on ${namesOf(fetching)}`),
      work: { part: "package", nodes: fetching },
    };
  const [next] = online.sort((left, right) => compareUpgradeOrder(left, right, self));
  const problem = healthProblem ?? unready(nodes, next, isDue);
  const reason = describePause(pause) ?? problem ?? unreachableServer(due);
  const following = desired.later?.[0];
  if (!next && following)
    return reason === undefined
      ? { ...upgrading(`continuing with ${following.version}`), advances: true }
      : waiting(reason);
  if (!next) {
    // An outage after the end has nothing to do with the upgrade.
    if (problem !== undefined && desired.state !== "done") return waiting(problem);
    const later = `all reachable nodes are upgraded; ${namesOf(due)} will be upgraded on return`;
    return { state: "done", what: due.length === 0 ? "all nodes are upgraded" : later };
  }
  return reason === undefined
    ? stepOf(next, next.hasControlPlane ? "kubelet" : "control-plane")
    : waiting(reason);
}

const namesOf = (nodes: readonly UpgradeNode[]): string => nodes.map(({ name }) => name).join(", ");

function stepOf(node: UpgradeNode, part: UpgradeOrder["part"]): UpgradeStep {
  return { ...upgrading(`${part.replace("-", " ")} of ${node.name}`), work: { part, nodes: [node] } };
}

/**
 * Whether the node's step has started and is not known to be complete. An unreachable server blocks the rollout; a worker does
 * not.
 */
function isInProgress(
  { name, role, isAlive, hasControlPlane }: UpgradeNode,
  { machine, part }: DesiredUpgrade,
): boolean {
  const isComplete = part === undefined || (part === "control-plane" && hasControlPlane);
  return name === machine && !isComplete && (isAlive || role === "server");
}

/**
 * Orders the nodes for the upgrade. Control planes come first, and the leader is the last server, because it loses leadership.
 * Among workers, those that are not Ready come first: one that went offline during its step stays unhealthy until it is repeated.
 * Ties are ordered by index.
 */
export function compareUpgradeOrder(left: UpgradeNode, right: UpgradeNode, self: NodeId): number {
  const priority = ({ role, nodeId, isReady, hasControlPlane }: UpgradeNode): number =>
    role === "worker" ? (isReady ? 5 : 4) : (hasControlPlane ? 2 : 0) + (nodeId === self ? 1 : 0);
  return priority(left) - priority(right) || left.index - right.index;
}

/** Describes a live node that is not Ready. A worker that still awaits its own upgrade does not block other workers. */
function unready(
  nodes: readonly UpgradeNode[],
  next: UpgradeNode | undefined,
  isDue: IsDue,
): string | undefined {
  const awaitsUpgrade = (node: UpgradeNode): boolean =>
    next?.role === "worker" && node.role === "worker" && isDue(node);
  const node = nodes.find((one) => one.isAlive && !one.isReady && !awaitsUpgrade(one));
  return node && `${node.name} is not Ready in Kubernetes`;
}
