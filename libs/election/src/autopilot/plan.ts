import { nodeName, type NodeId } from "@cluster-os/identity";
import { compareText, type Instant } from "@cluster-os/std";
import { canBeServer, isOptedOut } from "../fitness.ts";
import { voterCount } from "../voter-count.ts";
import { candidates, crowdedZone, leastNeeded, type Candidates } from "./choice.ts";
import { findHandover } from "./handover.ts";
import type {
  AutopilotAction,
  AutopilotNode,
  AutopilotObserved,
  AutopilotPlan,
  AutopilotVoter,
} from "./observed.ts";

type Plan = Omit<AutopilotPlan, "wanted">;

/**
 * Plans the next change to the control plane, or explains why there is none. It relies on etcd for the voters
 * and their health, and on gossip for the candidates.
 *
 * It waits for a change in progress, so there is one change at a time. It changes nothing without a healthy
 * majority of the current voters, and retires no live server while another one is unresponsive.
 */
export function planAutopilot(unsorted: AutopilotObserved, now: Instant): AutopilotPlan {
  const observed = sortObserved(unsorted);
  const wanted = desiredVoters(observed);
  return { ...planChange(observed, wanted, now), wanted };
}

/**
 * Returns the target number of voters. It depends on the cluster size without retiring nodes, and on how many
 * nodes are eligible. Drained nodes count against shrinking the control plane, but not towards growing it.
 */
export function desiredVoters({
  nodes,
  policy,
  servers = [],
}: Pick<AutopilotObserved, "nodes" | "policy"> & Partial<Pick<AutopilotObserved, "servers">>): number {
  const inService = nodes.filter(({ isRetiring }) => !isRetiring);
  const withDrained = nodes.filter(({ isRetiring, isDrained }) => !isRetiring || isDrained);
  const retained = Math.min(votersFor(withDrained, servers, policy), largestOdd(servers.length));
  return Math.max(votersFor(inService, servers, policy), retained);
}

function votersFor(
  staying: readonly AutopilotNode[],
  servers: readonly NodeId[],
  { maxVoters, thresholds }: AutopilotObserved["policy"],
): number {
  const wanted = voterCount(staying.length, maxVoters, thresholds);
  // An existing server with too little memory stays eligible.
  const eligible = staying.filter(({ nodeId, limits }) =>
    servers.includes(nodeId) ? !isOptedOut(limits) : canBeServer(limits),
  );
  return eligible.length === staying.length
    ? wanted
    : Math.max(1, Math.min(wanted, largestOdd(eligible.length)));
}

/** Sorts the observations, so that the plan does not depend on their order. */
function sortObserved(observed: AutopilotObserved): AutopilotObserved {
  const byId = (left: { readonly nodeId: NodeId }, right: { readonly nodeId: NodeId }): number =>
    compareText(left.nodeId, right.nodeId);
  return {
    ...observed,
    nodes: observed.nodes.toSorted(byId),
    servers: observed.servers.toSorted(compareText),
    voters: observed.voters?.toSorted(byId),
  };
}

function planChange(observed: AutopilotObserved, wanted: number, now: Instant): Plan {
  const { pause, voters, servers } = observed;
  if (pause !== undefined) return nothing(`paused: ${pause}`);
  if (voters === undefined || voters.length === 0) return nothing("etcd does not report its members");
  const full = voters.filter(({ isLearner }) => !isLearner);
  const healthy = full.filter(({ isHealthy }) => isHealthy);
  if (healthy.length * 2 <= full.length) {
    return nothing(
      `only ${healthy.length} of ${full.length} voters are healthy: no changes are possible without quorum`,
    );
  }
  const underway = planUnderway(observed, full, now);
  if (underway) return underway;
  const serving = full.filter(({ nodeId }) => servers.includes(nodeId));
  const unhealthy = serving.filter(({ isHealthy }) => !isHealthy);
  const found = candidates(observed, now);
  return unhealthy.length > 0
    ? planRepair(observed, { wanted, live: serving.length - unhealthy.length, unhealthy, found }, now)
    : planSize(observed, { wanted, serving, found });
}

/** Completes or cancels the change in progress before any other is planned. */
function planUnderway(
  observed: AutopilotObserved,
  full: readonly AutopilotVoter[],
  now: Instant,
): Plan | undefined {
  const { servers, policy, rolesSince } = observed;
  const joining = servers.filter((server) => !full.some(({ nodeId }) => nodeId === server));
  const leaving = (observed.voters ?? []).filter(({ nodeId }) => !servers.includes(nodeId));
  // The cluster needs a server, so the only one is never withdrawn.
  for (const nodeId of servers.length > 1 ? joining : []) {
    const failedSince = observed.nodes.find((node) => node.nodeId === nodeId)?.failedSince;
    const isListed = observed.nodes.some((node) => node.nodeId === nodeId);
    const failsAt = isListed ? (failedSince ?? Infinity) + policy.joinerGraceMs : now;
    const lateAt = rolesSince + policy.joinPatienceMs;
    if (now >= failsAt)
      return planAction({ kind: "withdraw", nodeId }, `${name(nodeId)} failed before it was a server`);
    if (now >= lateAt)
      return planAction({ kind: "withdraw", nodeId }, `${name(nodeId)} did not become a server in time`);
  }
  const [joiner] = joining;
  // The joining node first contacts a server, which then removes failed members. So no member is removed
  // before its replacement is ready.
  if (joiner !== undefined) {
    return nothing(`${name(joiner)} is becoming a server`, rolesSince + policy.joinPatienceMs);
  }
  const gone = leaving.find(({ isHealthy }) => !isHealthy);
  if (gone)
    return planAction(
      { kind: "bury", nodeId: gone.nodeId },
      `${name(gone.nodeId)} is no longer a server and does not respond`,
    );
  const [leaver] = leaving;
  // A server may leave only while all others are healthy, so a failed one is handled first.
  const areHealthy = full.every(({ isHealthy }) => isHealthy);
  return leaver && areHealthy ? nothing(`${name(leaver.nodeId)} is becoming a worker`) : undefined;
}

interface Repair {
  readonly wanted: number;
  /** The number of responsive voters. */
  readonly live: number;
  readonly unhealthy: readonly AutopilotVoter[];
  readonly found: Candidates;
}

function planRepair({ policy }: AutopilotObserved, repair: Repair, now: Instant): Plan {
  const { wanted, live, unhealthy, found } = repair;
  const failed = unhealthy.filter(({ since }) => now - since >= policy.graceMs);
  const [first] = failed;
  if (!first) {
    const [next] = unhealthy.toSorted((left, right) => left.since - right.since) as [AutopilotVoter];
    return nothing(
      `${name(next.nodeId)} is not responding; waiting for it to return`,
      next.since + policy.graceMs,
    );
  }
  const serverName = name(first.nodeId);
  if (live >= wanted) {
    return planAction(
      { kind: "drop", nodeId: first.nodeId },
      `${serverName} has failed, and ${live} voters are enough`,
    );
  }
  const [best] = found.ready;
  if (!best)
    return nothing(
      `${serverName} has failed, and ${found.none}: it remains an etcd member in case it returns`,
      found.readyAt,
    );
  // No node can join while two voters are down, because the join checks the health of the other one.
  const isOnlyOne = failed.length === 1 && unhealthy.length === 1;
  if (isOnlyOne && largestOdd(live + found.ready.length) > live) {
    return planAction(
      { kind: "replace", lost: first.nodeId, nodeId: best },
      `${name(best)} replaces ${serverName}, which has failed`,
    );
  }
  return planAction(
    { kind: "drop", nodeId: first.nodeId },
    `${serverName} has failed; removing it lowers the quorum`,
  );
}

interface Size {
  readonly wanted: number;
  readonly serving: readonly AutopilotVoter[];
  readonly found: Candidates;
}

/** Adjusts the number and choice of voters when all of them are healthy. */
function planSize(observed: AutopilotObserved, { wanted, serving, found }: Size): Plan {
  const live = serving.length;
  const ids = serving.map(({ nodeId }) => nodeId);
  const [best] = found.ready;
  if (live > wanted) {
    const nodeId = leastNeeded(observed, ids);
    return planAction(
      { kind: "demote", nodeId },
      `${wanted} ${wanted === 1 ? "voter is" : "voters are"} enough`,
    );
  }
  const nodeOf = (id: NodeId): AutopilotNode | undefined =>
    observed.nodes.find(({ nodeId }) => nodeId === id);
  const allRetiring = ids.filter((id) => nodeOf(id)?.isRetiring ?? true);
  // A drained server can stay indefinitely, so it must not hide one that wants to leave.
  const retiring = allRetiring.find((id) => nodeOf(id)?.isDrained !== true) ?? allRetiring[0];
  // Add the replacement before removing a server.
  if (retiring !== undefined && (live === wanted || !best))
    return planRetirement(observed, retiring, live, found);
  if (live < wanted) {
    // Grow only to odd numbers: two voters tolerate no more failures than one.
    return best && Math.min(wanted, largestOdd(live + found.ready.length)) > live
      ? planAction({ kind: "promote", nodeId: best }, `this cluster wants ${wanted} voters`)
      : nothing(`this cluster wants ${wanted} voters, but ${found.none}`, found.readyAt);
  }
  return planPlacement(observed, ids, found);
}

/** The number of voters is right. A better node is promoted first, and a later pass demotes the least needed server. */
function planPlacement(observed: AutopilotObserved, ids: readonly NodeId[], found: Candidates): Plan {
  const [best] = found.ready;
  const optedOut = observed.nodes.find(({ nodeId, limits }) => ids.includes(nodeId) && isOptedOut(limits));
  if (optedOut) {
    const serverName = name(optedOut.nodeId);
    return best
      ? planAction(
          { kind: "promote", nodeId: best },
          `it replaces ${serverName}, which has controlPlane: never`,
        )
      : nothing(`${serverName} has controlPlane: never, but ${found.none}`, found.readyAt);
  }
  const handover = findHandover(observed, ids, found.ready);
  if (handover) {
    return planAction(
      { kind: "promote", nodeId: handover.to },
      `it replaces ${name(handover.from)}, which has little memory or a very slow disk`,
    );
  }
  const spread = crowdedZone(observed, ids, found.ready);
  if (spread) {
    return planAction(
      { kind: "promote", nodeId: spread.nodeId },
      `a majority of the voters is in zone ${spread.zone}; it is in another`,
    );
  }
  const isPair = observed.nodes.length === 2 && ids.length === 1;
  const reason = isPair
    ? "a cluster of two nodes has one voter, because two voters would not survive a failure either"
    : "the control plane needs no changes";
  return { ...nothing(reason), isSettled: true };
}

function planRetirement(
  { nodes }: AutopilotObserved,
  retiring: NodeId,
  live: number,
  { ready: [best], none, readyAt }: Candidates,
): Plan {
  const serverName = name(retiring);
  if (best) {
    return planAction({ kind: "promote", nodeId: best }, `it replaces ${serverName}, which is being demoted`);
  }
  const { mayReduce = false, isDrained = false } = nodes.find(({ nodeId }) => nodeId === retiring) ?? {};
  // Even a forced demotion waits for a candidate that is almost ready.
  if (mayReduce && readyAt === undefined && live > 1) {
    return planAction({ kind: "demote", nodeId: retiring }, `its demotion was forced although ${none}`);
  }
  const state =
    isDrained && live >= 3 ? "is drained and remains an etcd member, because" : "should be demoted, but";
  const waiting = nothing(`${serverName} ${state} ${none}`, readyAt);
  return waiting.waitUntil === undefined ? { ...waiting, held: retiring } : waiting;
}

function planAction(action: AutopilotAction, reason: string): Plan {
  return { action, reason };
}

function nothing(reason: string, waitUntil?: Instant): Plan {
  const isBounded = waitUntil !== undefined && Number.isFinite(waitUntil);
  return { action: { kind: "none" }, reason, ...(isBounded && { waitUntil }) };
}

function name(nodeId: NodeId): string {
  return nodeName(nodeId);
}

function largestOdd(limit: number): number {
  return limit <= 0 ? 0 : limit % 2 === 1 ? limit : limit - 1;
}
