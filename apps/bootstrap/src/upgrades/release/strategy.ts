/** The steps of a bundle or a Debian update: all nodes prepare, then one at a time is cleared, installs, and runs its trial. */
import type { Pass, Step, Strategy } from "../driver.ts";
import {
  describePause,
  holdersOf,
  MAX_CONCURRENT_FETCHES,
  stopped,
  upgrading,
  waiting,
  type Status,
} from "../nodes.ts";
import {
  conditionsToKeep,
  inUpgradeOrder,
  isIncluded,
  failedCondition,
  servesLateNodes,
  settleSeconds,
  stallRejection,
  unhealthyNode,
  type ReleaseNode,
} from "./plan.ts";
import {
  isUpdate,
  type CurrentNode,
  type NodeProgress,
  type ReleaseOrder,
  type RolloutState,
} from "./protocol.ts";

const MAX_HELD_BACK = 200;

type ReleasePass = Pass<RolloutState, ReleaseNode, NodeProgress>;
type ReleaseStep = Step<RolloutState, ReleaseOrder>;

export const RELEASE: Strategy<RolloutState, ReleaseNode, ReleaseOrder, NodeProgress> = {
  identify: ({ release }) =>
    isUpdate(release)
      ? { id: release.id, title: "Debian update" }
      : { id: release.id, title: "Cluster-OS upgrade", version: release.version },
  plan(seen) {
    const leader = seen.nodes.find(({ nodeId }) => nodeId === seen.self)?.name ?? "";
    const { turn: slot, state } = seen.rollout;
    // A node that has not joined Kubernetes may be waiting for this upgrade, and could not pass a trial. It counts as an offline worker.
    const nodes = seen.nodes.map((node): ReleaseNode =>
      node.hasJoined || (node.name === slot?.node && slot.conditions)
        ? node
        : { ...node, role: "worker", isAlive: false },
    );
    const pass = { ...seen, nodes: inUpgradeOrder(nodes, leader) };
    const hasEnded = state === "none" || state === "stopped";
    if (!slot) return hasEnded ? {} : prepare(pass);
    const node = pass.nodes.find(({ name }) => name === slot.node);
    if (hasEnded) return cleanUp(pass, slot, node);
    if (!node) return { change: stopped(`${slot.node} left the cluster during its upgrade`) };
    return slot.conditions ? install(pass, slot, node) : clear(pass, slot, node);
  },
};

function prepare(pass: ReleasePass): ReleaseStep {
  const { rollout, nodes, responseOf } = pass;
  const due = nodes.filter((node) => isIncluded(rollout, node) && !rollout.upgraded.includes(node.name));
  const unprepared = due.filter((node) => node.isAlive && !preparationOf(pass, node));
  const next = async (): Promise<ReleaseStep> => {
    const held = nodes.flatMap(({ name }) => {
      const response = responseOf(name, "prepare");
      return (response && "heldBack" in response && response.heldBack) || [];
    });
    const heldBack = [...new Set([...(rollout.heldBack ?? []), ...held])].slice(0, MAX_HELD_BACK);
    return { change: { ...(await chooseNext(pass, due)), ...(heldBack.length > 0 && { heldBack }) } };
  };
  return { send: { ...order(pass, "prepare", unprepared), skipsFailures: rollout.wasDone === true }, next };
}

/** No node starts until all have prepared. Only a late node that rejects a finished rollout is left out. */
async function chooseNext(pass: ReleasePass, due: readonly ReleaseNode[]): Promise<Partial<RolloutState>> {
  const { rollout, responseOf } = pass;
  const fate = servesLateNodes(rollout) ? "is upgraded when it returns" : "is offline and was left out";
  const skipped = due
    .filter(({ isAlive }) => !isAlive)
    .map(
      ({ name, hasJoined }) => `${name} ${hasJoined ? fate : "has not joined Kubernetes and was left out"}`,
    );
  const [ready, current, busy]: [ReleaseNode[], string[], string[]] = [[], [], []];
  for (const node of due.filter(({ isAlive }) => isAlive)) {
    if (busy.length === MAX_CONCURRENT_FETCHES) break;
    const response = responseOf(node.name, "prepare");
    if (response?.state === "prepared") ready.push(node);
    else if (response?.state === "current") current.push(node.name);
    else if (response?.state !== "failed") busy.push(`${node.name}: ${activityOf(response)}`);
    else if (rollout.wasDone) skipped.push(`${node.name}: ${response.what}`);
    else return stopped(`${node.name}: ${response.what}`);
  }
  if (current.length > 0)
    return { ...upgrading("checking the nodes"), upgraded: [...rollout.upgraded, ...current] };
  if (busy.length > 0) return upgrading(busy.join("; "));
  const next = (await firstMonitor(pass, ready)) ?? ready[0];
  if (!next)
    return { state: "done", wasDone: true, what: skipped.slice(0, 5).join("; ") || "all nodes are upgraded" };
  const obstacle = (await unacceptedStall(pass, ready)) ?? (await gate(pass));
  const slot = { node: next.name, needsReboot: preparationOf(pass, next)?.needsReboot === true };
  return obstacle ?? { ...upgrading(`${next.name} is next`), turn: slot };
}

/** A reboot starts the new Ceph at once, and Ceph wants its monitors upgraded first. A bundle's leader still comes last. */
async function firstMonitor(
  pass: ReleasePass,
  ready: readonly ReleaseNode[],
): Promise<ReleaseNode | undefined> {
  const { rollout, nodes, self, cluster } = pass;
  const preparations = nodes.map((node) => preparationOf(pass, node));
  const monitors = preparations.some((one) => one?.hasCeph && one.needsReboot)
    ? await cluster.monitors()
    : [];
  return ready.find(
    ({ name, nodeId }) => monitors.includes(name) && (isUpdate(rollout.release) || nodeId !== self),
  );
}

async function unacceptedStall(
  pass: ReleasePass,
  ready: readonly ReleaseNode[],
): Promise<Status | undefined> {
  const rebooting = ready.filter((node) => preparationOf(pass, node)?.needsReboot);
  if (pass.rollout.acceptStall || rebooting.length === 0) return undefined;
  const mayStop = await pass.cluster.storage();
  const needed = rebooting.find(({ name }) => mayStop(name).verdict === "confirm");
  return needed && stopped(stallRejection(pass.rollout, needed.name, mayStop(needed.name).reason));
}

function controlPlaneProblem({ cluster, nodes }: ReleasePass): Promise<string | undefined> {
  const servers = nodes.flatMap(({ name, role }) => (role === "server" ? name : []));
  return cluster.controlPlaneProblem(undefined, servers);
}

async function gate(pass: ReleasePass): Promise<Status | undefined> {
  const problem =
    describePause(pass.cluster.pause()) ?? unhealthyNode(pass.nodes) ?? (await controlPlaneProblem(pass));
  return problem === undefined ? undefined : waiting(problem);
}

/** A drain can take days, so the gate is checked throughout. */
async function clear(pass: ReleasePass, slot: CurrentNode, node: ReleaseNode): Promise<ReleaseStep> {
  if (!node.isAlive) return { change: { turn: undefined } };
  const obstacle = await gate(pass);
  if (obstacle) return { change: obstacle };
  const onStall = (reason: string): Status | undefined =>
    pass.rollout.acceptStall ? undefined : stopped(stallRejection(pass.rollout, node.name, reason));
  const change = {
    ...upgrading(`${node.name}: installing`),
    turn: { ...slot, conditions: conditionsToKeep(node) },
  };
  return { clear: { node, onStall }, change };
}

function install(pass: ReleasePass, slot: CurrentNode, node: ReleaseNode): ReleaseStep {
  const { rollout, responseOf, hasLasted } = pass;
  const { name, role, isAlive } = node;
  const next = (): ReleaseStep | Promise<ReleaseStep> => {
    const response = responseOf(name, "install");
    if (response?.state === "trial") return evaluateTrial(pass, slot, node, response);
    const upgraded = [...rollout.upgraded, name];
    if (response?.state === "current")
      return { change: { ...upgrading(`${name} is upgraded`), turn: undefined, upgraded } };
    const seen = slot.problem === undefined ? "" : ` (last seen: ${slot.problem})`;
    if (response?.state === "failed")
      return { change: { ...stopped(`${name}: ${response.what}${seen}`), turn: undefined } };
    // The rollback also restarts bootstrap, which must not hide an earlier problem.
    const problem = slot.problem ?? (response ? undefined : activityOf(response));
    return { change: { ...upgrading(`${name}: ${activityOf(response)}`), turn: { ...slot, problem } } };
  };
  // The lock of a server that does not come back has to expire, or no node could replace it.
  const hasFailed = !isAlive && hasLasted(`${name} is away`, rollout.release.timeoutSeconds * 1000);
  return {
    lock: role === "server" && !hasFailed ? node : undefined,
    send: order(pass, "install", [node]),
    next,
  };
}

async function evaluateTrial(
  pass: ReleasePass,
  slot: CurrentNode,
  node: ReleaseNode,
  trial: Extract<NodeProgress, { state: "trial" }>,
): Promise<ReleaseStep> {
  const { rollout, hasLasted, timeouts } = pass;
  const problem =
    trial.problem ??
    failedCondition(node, slot.conditions ?? []) ??
    (node.role === "server" ? await controlPlaneProblem(pass) : undefined);
  const process = `${rollout.release.id} ${node.name} ${trial.startedAt}`;
  const hasPassed = problem === undefined && hasLasted(process, settleSeconds(timeouts) * 1000);
  const status = upgrading(`${node.name}: ${problem ?? "checking that it stays healthy"}`);
  return {
    change: { ...status, turn: { ...slot, problem } },
    ...(hasPassed && { send: order(pass, "confirm", [node]) }),
  };
}

/** After a stop or a cancellation. A node whose rollback may still reboot it stays cordoned. */
function cleanUp(pass: ReleasePass, slot: CurrentNode, node: ReleaseNode | undefined): ReleaseStep {
  const releaseSlot = { change: { turn: undefined } };
  if (!node || !slot.needsReboot || !slot.conditions) return releaseSlot;
  const isBusy = (): boolean =>
    ["trial", "working"].includes(pass.responseOf(node.name, "prepare")?.state ?? "working");
  return { send: order(pass, "prepare", [node]), next: () => (isBusy() ? {} : releaseSlot) };
}

function order(pass: ReleasePass, action: ReleaseOrder["action"], nodes: readonly ReleaseNode[]) {
  const { release, from, upgraded, turn: slot } = pass.rollout;
  const sources = pass.nodes.filter((node) => preparationOf(pass, node) ?? upgraded.includes(node.name));
  const holders = holdersOf(from, sources);
  return { nodes, part: action, order: { action, release, holders, isDrained: slot?.needsReboot === true } };
}

function preparationOf({ responseOf }: ReleasePass, { name }: ReleaseNode) {
  const response = responseOf(name, "prepare");
  return response?.state === "prepared" ? response : undefined;
}

function activityOf(response: NodeProgress | undefined): string {
  if (!response) return "its bootstrap does not respond";
  return "what" in response ? response.what : "installing";
}
