/** The steps of a Kubernetes upgrade. No node is drained, and a server takes the lock on the control plane itself. */
import type { UpgradeOrder, UpgradeProgress, UpgradeReport } from "@cluster-os/api";
import { compareVersions } from "@cluster-os/kubernetes";
import type { Pass, Step, Strategy } from "../driver.ts";
import { holdersOf } from "../nodes.ts";
import { compareUpgradeOrder, planUpgrade, type UpgradeNode } from "./plan.ts";
import type { StoredUpgrade } from "./upgrade-object.ts";

/** The time within which a restarted kubelet has to report its new version. */
const KUBELET_MS = 180_000;
const UNRESPONSIVE_KUBELET =
  "its kubelet was started but has not reported to Kubernetes; run journalctl --unit kubelet on that node";

/** A node as the cluster's state describes it, without its reported upgrade progress. */
export type ClusterNode = Omit<UpgradeNode, "hasPackage" | "hasControlPlane">;
type KubernetesPass = Pass<StoredUpgrade, ClusterNode, UpgradeProgress>;
type Seen = Omit<KubernetesPass, "rollout" | "hasLasted">;

export const KUBERNETES: Strategy<StoredUpgrade, ClusterNode, UpgradeOrder, UpgradeProgress> = {
  identify: ({ sha256, version }) => ({ id: sha256, title: "Kubernetes upgrade", version }),
  async plan(pass) {
    const { version, sha256, otherPackages, ask: requestId, from } = pass.rollout;
    const { status, work, nodes } = await decide(pass.rollout, pass);
    // In every pass, because an earlier append may have failed and the rollout does not wait for it.
    for (const node of nodes.filter((one) => compareVersions(one.version, version) >= 0))
      await pass.cluster.record({ kind: "upgrade", nodeId: node.nodeId, version: node.version });
    if (!work) return { change: status };
    const { part } = work;
    // Upgraded nodes are not queried again, so a later leader infers from their version that they have the package.
    const sources = nodes.filter((one) => one.isAlive && (one.hasPackage || one.version === version));
    const order = { version, sha256, ask: requestId, part, holders: holdersOf(from, sources) };
    return {
      change: { ...status, ...(part !== "package" && { machine: work.nodes[0]?.name, part }) },
      send: { ...work, order: { ...order, ...(otherPackages && { otherPackages }) } },
      next: () => stopOnFailure(pass, work.nodes, part),
    };
  },
};

function stopOnFailure(
  { rollout, responseOf, hasLasted, timeouts }: KubernetesPass,
  recipients: readonly ClusterNode[],
  part: UpgradeOrder["part"],
): Step<StoredUpgrade, UpgradeOrder> {
  for (const { name } of recipients) {
    const response = responseOf(name, part);
    if (response?.state === "failed") return { change: { problem: `${name}: ${response.what}` } };
    // A started kubelet is not necessarily running. Once it reports its version to Kubernetes, the node gets no further orders.
    const isStarted = part === "kubelet" && response?.state === "done";
    if (isStarted && hasLasted(`${rollout.ask} ${name}`, timeouts.ms(KUBELET_MS)))
      return { change: { problem: `${name}: ${UNRESPONSIVE_KUBELET}` } };
  }
  return {};
}

async function decide(
  desired: StoredUpgrade | undefined,
  { self, cluster, responseOf, signal, ...seen }: Seen,
) {
  const nodes = seen.nodes.map((node) => ({
    ...node,
    hasPackage: responseOf(node.name, "package")?.state === "done",
    hasControlPlane: node.role === "worker" || responseOf(node.name, "control-plane")?.state === "done",
  }));
  const healthProblem = await cluster.controlPlaneProblem(signal);
  const { work, ...status } = planUpgrade({ desired, nodes, self, healthProblem, pause: cluster.pause() });
  return { nodes, work, status };
}

/** Only the leader sees the nodes' responses, so its stored status counts while the upgrade runs. */
export async function describeUpgrade(
  desired: StoredUpgrade | undefined,
  seen: Seen,
): Promise<UpgradeReport> {
  const { status, nodes } = await decide(desired, seen);
  const ordered = nodes.toSorted((left, right) => compareUpgradeOrder(left, right, seen.self));
  const { state, what } = desired ?? {};
  const isRunning = status.state === "upgrading" || status.state === "waiting";
  return {
    ...(desired && { wanted: desired.version }),
    ...(desired?.machine !== undefined && { machine: desired.machine }),
    ...(isRunning && state && what !== undefined ? { state, what } : status),
    nodes: ordered.map(({ name, role, version, isReady, isAlive }) => ({
      name,
      role,
      version,
      isReady,
      isAway: !isAlive,
    })),
  };
}
