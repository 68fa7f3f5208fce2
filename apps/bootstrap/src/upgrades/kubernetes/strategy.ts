/** The steps of a Kubernetes upgrade. No node is drained, and a server takes the lock on the control plane itself. */
import type { UpgradeOrder, UpgradeProgress, UpgradeReport } from "@cluster-os/api";
import { compareVersions, type EtcdMemberStatus } from "@cluster-os/kubernetes";
import { describeError } from "@cluster-os/std";
import type { Pass, Step, Strategy } from "../driver.ts";
import { holdersOf, stopped, waiting } from "../nodes.ts";
import { compareUpgradeOrder, planUpgrade, type UpgradeNode } from "./plan.ts";
import { startOf, type StoredUpgrade } from "./upgrade-object.ts";
import { etcdProblem } from "./version-rules.ts";

/** The time within which a restarted kubelet has to report its new version. */
const KUBELET_MS = 180_000;
const UNRESPONSIVE_KUBELET =
  "its kubelet was started but has not reported to Kubernetes; run journalctl --unit kubelet on that node";

/** A node as the cluster's state describes it, without its reported upgrade progress. */
export type ClusterNode = Omit<UpgradeNode, "hasPackage" | "hasControlPlane" | "mayBeRestarting">;
type KubernetesPass = Pass<StoredUpgrade, ClusterNode, UpgradeProgress>;
type Seen = Omit<KubernetesPass, "rollout" | "hasLasted">;

/** The cluster's etcd, as the leader reaches it. */
export interface UpgradeEtcd {
  readonly members: (signal?: AbortSignal) => Promise<readonly Pick<EtcdMemberStatus, "name" | "version">[]>;
  readonly snapshot: (signal?: AbortSignal) => Promise<void>;
}

export function kubernetesStrategy(
  etcd: UpgradeEtcd,
): Strategy<StoredUpgrade, ClusterNode, UpgradeOrder, UpgradeProgress> {
  return {
    identify: ({ sha256, version }) => ({ id: sha256, title: "Kubernetes upgrade", version }),
    plan: (pass) => plan(pass, etcd),
  };
}

async function plan(pass: KubernetesPass, etcd: UpgradeEtcd): Promise<Step<StoredUpgrade, UpgradeOrder>> {
  const {
    version,
    sha256,
    otherPackages,
    ask: requestId,
    from,
    later: [following, ...rest] = [],
  } = pass.rollout;
  const { status, work, advances, nodes } = await decide(pass.rollout, pass);
  // In every pass, because an earlier append may have failed and the rollout does not wait for it.
  for (const node of nodes.filter((one) => compareVersions(one.version, version) >= 0))
    await pass.cluster.record({ kind: "upgrade", nodeId: node.nodeId, version: node.version });
  if (advances && following) return { change: { ...startOf([following, ...rest]), ...status } };
  if (!work) return { change: status };
  const { part } = work;
  const obstacle = pass.rollout.part === undefined && (await prepareEtcd(pass, part, etcd));
  if (obstacle) return { change: obstacle };
  // Upgraded nodes are not queried again, so a later leader infers from their version that they have the package.
  const sources = nodes.filter((one) => one.isAlive && (one.hasPackage || one.version === version));
  const order = { version, sha256, ask: requestId, part, holders: holdersOf(from, sources) };
  return {
    change: {
      ...status,
      ...(part === "package" ? { machine: undefined } : { machine: work.nodes[0]?.name, part }),
    },
    send: { ...work, order: { ...order, ...(otherPackages && { otherPackages }) } },
    next: () => stopOnFailure(pass, work.nodes, part),
  };
}

/** Checks etcd until the first component is upgraded, and takes a snapshot just before that. Returns what holds the upgrade back. */
async function prepareEtcd(
  { rollout, signal }: KubernetesPass,
  part: UpgradeOrder["part"],
  etcd: UpgradeEtcd,
): Promise<Partial<StoredUpgrade> | undefined> {
  const problem = etcdProblem(rollout.version, await etcd.members(signal));
  if (problem !== undefined) return { ...stopped(problem), problem };
  if (part === "package") return undefined;
  return etcd.snapshot(signal).then(
    () => undefined,
    (error: unknown) => waiting(`could not take a snapshot of etcd: ${describeError(error)}`),
  );
}

function stopOnFailure(
  { rollout, responseOf, hasLasted, timeouts }: KubernetesPass,
  recipients: readonly ClusterNode[],
  part: UpgradeOrder["part"],
): Step<StoredUpgrade, UpgradeOrder> {
  for (const { name } of recipients) {
    const response = responseOf(name, part);
    if (response?.state === "failed") return { change: { problem: `${name}: ${response.what}` } };
    // A started kubelet is not necessarily running. Once it also reports its version to Kubernetes, the node gets no further orders.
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
    mayBeRestarting: node.role === "server" && responseOf(node.name, "kubelet")?.state !== "done",
  }));
  // A server that has not joined Kubernetes may have a newer version, and then waits for this upgrade.
  const joined = nodes.map(({ name }) => name);
  const healthProblem = await cluster.controlPlaneProblem(signal, joined);
  const { work, advances, ...status } = planUpgrade({
    desired,
    nodes,
    self,
    healthProblem,
    pause: cluster.pause(),
  });
  return { nodes, work, advances, status };
}

/** Only the leader sees the nodes' responses, so its stored status counts while the upgrade runs. */
export async function describeUpgrade(
  desired: StoredUpgrade | undefined,
  seen: Seen,
): Promise<UpgradeReport> {
  const { status, nodes } = await decide(desired, seen);
  const ordered = nodes.toSorted((left, right) => compareUpgradeOrder(left, right, seen.self));
  const { state, what } = desired ?? {};
  const steps = desired ? [desired, ...(desired.later ?? [])].map(({ version }) => version) : [];
  const isRunning = status.state === "upgrading" || status.state === "waiting";
  return {
    ...(desired && { wanted: steps.at(-1) }),
    ...(steps.length > 1 && { via: steps.slice(0, -1) }),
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
