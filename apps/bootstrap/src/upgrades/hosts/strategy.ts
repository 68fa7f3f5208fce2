/** One node at a time applies its entries, and a failure stops the rollout. Late nodes repeat what has worked on another node. */
import type { HostsReport } from "@cluster-os/api";
import type { Pass, Step, Strategy } from "../driver.ts";
import type { RolloutNode } from "../nodes.ts";
import { settleSeconds } from "../release/plan.ts";
import type { HostOrder, HostProgress, HostsState } from "./protocol.ts";

/** `isAlive` is false until it has joined Kubernetes. */
export interface HostNode extends RolloutNode {
  readonly isReady: boolean;
  /** The digest of its entries. */
  readonly digest: string;
}

/** A node that has gossip but does not respond for this long has failed. */
const SILENCE_MS = 300_000;

type HostsPass = Pass<HostsState, HostNode, HostProgress>;
type NodeReport = HostsReport["nodes"][number];

const isDue = ({ applied }: HostsState, { name, digest }: HostNode): boolean =>
  (applied[name] ?? "") !== digest;
const isStopped = ({ current, failures }: HostsState): boolean => !!current && current.node in failures;
const isProven = ({ applied }: HostsState, { digest }: HostNode): boolean =>
  Object.values(applied).includes(digest);
const namesOf = (nodes: readonly HostNode[]): string[] => nodes.map(({ name }) => name);

/** Failures belong to one version of `spec.hosts`. The node at which the rollout stopped gets the next version first. */
export function stateFor(stored: HostsState | undefined, spec: string, id: string): HostsState {
  return stored?.spec === spec
    ? stored
    : { applied: {}, late: [], held: [], ...stored, id, spec, failures: {}, what: undefined };
}

export const HOSTS: Strategy<HostsState, HostNode, HostOrder, HostProgress> = {
  identify: ({ id }) => ({ id, title: "spec.hosts" }),
  plan(pass: HostsPass): Step<HostsState, HostOrder> {
    const { rollout } = pass;
    const due = pass.nodes.filter((node) => isDue(rollout, node));
    const late = due.filter(
      ({ name, isAlive, isReady }) => !isAlive || !isReady || rollout.late.includes(name),
    );
    const held = late.filter(({ name }) => rollout.held.includes(name) || !rollout.late.includes(name));
    const kept = due.find(({ name }) => name === rollout.current?.node);
    const following = late.filter((node) => node !== kept && node.isAlive && isProven(rollout, node));
    const rank = (node: HostNode): number => (late.includes(node) ? 2 : 0) + Number(node.role === "server");
    const next = due.filter((node) => node.isAlive && !following.includes(node));
    const first = kept ?? next.sort((left, right) => rank(left) - rank(right) || left.index - right.index)[0];
    const nodes = [...(first?.isAlive ? [first] : []), ...(kept && isStopped(rollout) ? [] : following)];
    const state: HostsState = {
      ...rollout,
      applied: { ...rollout.applied, ...Object.fromEntries(nodes.map(({ name }) => [name, "partial"])) },
      late: namesOf(late),
      held: namesOf(held),
      ...(!kept && { current: first && { node: first.name, wasReady: first.isReady }, what: undefined }),
    };
    return {
      change: state,
      send: { nodes, part: "apply", order: { id: rollout.id }, skipsFailures: true },
      next: () => ({ change: withResponses({ ...pass, rollout: state }, nodes, first) }),
    };
  },
};

function withResponses(
  pass: HostsPass,
  ordered: readonly HostNode[],
  first: HostNode | undefined,
): HostsState {
  const state = structuredClone(pass.rollout);
  // The others may not have had the order yet.
  const isBusy = ordered.some(({ name }) => pass.responseOf(name, "apply")?.state === "working");
  for (const node of new Set([...(first ? [first] : []), ...ordered])) {
    const progress = node === first ? trial(pass, node) : progressOf(pass, node, !isBusy);
    if (progress?.state === "failed") state.failures[node.name] = progress.what;
    if (progress?.state === "working" && node === first) state.what = progress.what;
    if (progress?.state !== "current" || progress.digest !== node.digest) continue;
    state.applied[node.name] = node.digest;
    delete state.failures[node.name];
    if (node === first) state.current = state.what = undefined;
  }
  // A node that cannot catch up takes jobs as it is.
  const isHeld = ({ name, isAlive }: HostNode): boolean =>
    state.held.includes(name) && !(name in state.failures) && !(isAlive && isStopped(state));
  return { ...state, held: namesOf(pass.nodes.filter(isHeld)) };
}

function progressOf(pass: HostsPass, { name }: HostNode, wasOrdered = true): HostProgress {
  const response = pass.responseOf(name, "apply");
  if (!response && wasOrdered && pass.hasLasted(`${name} is silent`, pass.timeouts.ms(SILENCE_MS)))
    return { state: "failed", what: "its bootstrap does not respond; run `cluster-os doctor` there" };
  return response ?? { state: "working", what: "waiting for its bootstrap to respond" };
}

/** The first node with these entries must also stay Ready for a while. */
function trial(pass: HostsPass, node: HostNode): HostProgress {
  const { rollout, hasLasted, timeouts } = pass;
  const advice = "repair it, or run `cluster-os package retry` to continue with another node";
  if (!node.isAlive) return { state: "failed", what: `it went offline during the change; ${advice}` };
  const response = progressOf(pass, node);
  if (response.state !== "current" || isProven(rollout, node)) return response;
  if (rollout.current?.wasReady && !node.isReady)
    return { state: "failed", what: `it is not Ready after the change; ${advice}` };
  const hasSettled = hasLasted(`${node.name} ${response.digest}`, settleSeconds(timeouts) * 1000);
  return hasSettled ? response : { state: "working", what: "checking that it stays Ready" };
}

export function describeHosts(state: HostsState, nodes: readonly HostNode[]): HostsReport {
  const due = nodes.filter((node) => isDue(state, node));
  const hasStopped = isStopped(state) && due.some(({ name }) => name === state.current?.node);
  const describe = (node: HostNode): readonly [NodeReport["state"], string] => {
    const failure = state.failures[node.name];
    const waiting = state.held.includes(node.name) ? "CatchingUp" : "Pending";
    if (!due.includes(node)) return ["Applied", "it has applied spec.hosts"];
    if (failure !== undefined) return ["Failed", failure];
    if (!node.isAlive) return [waiting, "it is offline or still joining, and catches up afterwards"];
    if (hasStopped) return ["Pending", `the rollout has stopped at ${state.current?.node}`];
    if (waiting === "CatchingUp") return [waiting, "it applies spec.hosts before it takes jobs"];
    return node.name === state.current?.node
      ? ["Applying", state.what ?? "starting"]
      : [waiting, "it waits for its turn"];
  };
  const isApplying = due.some(({ name, isAlive }) => isAlive && !(name in state.failures));
  return {
    state: hasStopped ? "stopped" : isApplying ? "applying" : "done",
    nodes: nodes
      .filter((node) => node.digest !== "" || due.includes(node))
      .map((node) => {
        const [state, message] = describe(node);
        return { name: node.name, state, message };
      }),
  };
}
