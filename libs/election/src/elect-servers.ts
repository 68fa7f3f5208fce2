import type { NodeId } from "@cluster-os/identity";
import { compareText } from "@cluster-os/std";
import { voterCount } from "./voter-count.ts";

/** An admitted node. Removed nodes are not listed. */
export interface ElectionMember {
  readonly nodeId: NodeId;
  readonly isAlive: boolean;
}

export interface ElectionPolicy {
  /** Returns the target number of servers for a cluster size. It must be odd. */
  readonly voterCount: (size: number) => number;
  /** A lower rank is chosen first. The node ID breaks ties. */
  readonly rank: (nodeId: NodeId) => number;
  /** Returns a node's zone, if known. Nodes in the zone with the fewest servers are preferred. */
  readonly zone: (nodeId: NodeId) => string | undefined;
}

export interface ElectionRequest {
  /** In any order. */
  readonly members: readonly ElectionMember[];
  /** The current servers, in any order. Nodes that are not members are dropped. */
  readonly current: readonly NodeId[];
  readonly policy?: Partial<ElectionPolicy>;
}

export interface ElectionResult {
  /** The chosen servers, ordered by rank and node ID. */
  readonly servers: readonly NodeId[];
  /** The differences from `current`, each with a reason for the log. */
  readonly changes: readonly ServerChange[];
  /** The policy's target for this cluster size. There are fewer servers if too few nodes are alive. */
  readonly wanted: number;
}

export interface ServerChange {
  readonly kind: "add" | "remove";
  readonly nodeId: NodeId;
  readonly reason: string;
}

/**
 * Chooses the servers. A live server stays unless there are too many. A dead server is replaced if a live
 * candidate exists, and otherwise stays listed. The number of live servers grows only to odd numbers. The
 * result does not depend on the order of the inputs, so all nodes with the same view agree.
 */
export function electServers(request: ElectionRequest): ElectionResult {
  const election = prepare(request);
  const { wanted, live, dead, candidates } = election;
  const count = Math.max(live.length, Math.min(wanted, largestOdd(live.length + candidates.length)));
  const added = spread(election, count - live.length);
  const kept = live.slice(0, wanted);
  // Dead servers stay only if there is no candidate, because no node can join while a dead member is listed.
  const waiting = candidates.length > 0 ? [] : dead.slice(0, wanted - kept.length);
  const servers = [...kept, ...waiting, ...added].sort(election.order);
  return { servers, wanted, changes: changes(request, election, servers) };
}

/** Picks `count` candidates, each from the zone that has the fewest servers so far. */
function spread({ candidates, live, zone }: Election, count: number): readonly NodeId[] {
  const chosen: NodeId[] = [];
  const zoneSize = (nodeId: NodeId): number => {
    const own = zone(nodeId);
    return own === undefined ? 0 : [...live, ...chosen].filter((other) => zone(other) === own).length;
  };
  while (chosen.length < count) {
    const left = candidates.filter((nodeId) => !chosen.includes(nodeId));
    const fewest = Math.min(...left.map(zoneSize));
    chosen.push(left.find((nodeId) => zoneSize(nodeId) === fewest) as NodeId);
  }
  return chosen;
}

interface Election {
  readonly wanted: number;
  readonly live: readonly NodeId[];
  readonly dead: readonly NodeId[];
  readonly candidates: readonly NodeId[];
  readonly order: (left: NodeId, right: NodeId) => number;
  readonly zone: (nodeId: NodeId) => string | undefined;
}

function prepare(request: ElectionRequest): Election {
  const rank = request.policy?.rank ?? (() => 0);
  const order = (left: NodeId, right: NodeId): number => rank(left) - rank(right) || compareText(left, right);
  const isAlive = new Map(request.members.map((member) => [member.nodeId, member.isAlive]));
  const current = new Set(request.current);
  const members = [...isAlive.keys()].sort(order);
  return {
    wanted: (request.policy?.voterCount ?? voterCount)(members.length),
    live: members.filter((nodeId) => current.has(nodeId) && isAlive.get(nodeId)),
    dead: members.filter((nodeId) => current.has(nodeId) && !isAlive.get(nodeId)),
    candidates: members.filter((nodeId) => !current.has(nodeId) && isAlive.get(nodeId)),
    order,
    zone: request.policy?.zone ?? (() => undefined),
  };
}

function changes(request: ElectionRequest, election: Election, servers: readonly NodeId[]): ServerChange[] {
  const after = new Set(servers);
  const before = new Set(request.current);
  const removed = [...before].filter((nodeId) => !after.has(nodeId)).sort(election.order);
  return [
    ...removed.map((nodeId) => ({
      kind: "remove" as const,
      nodeId,
      reason: removalReason(election, nodeId),
    })),
    ...servers
      .filter((nodeId) => !before.has(nodeId))
      .map((nodeId) => ({ kind: "add" as const, nodeId, reason: additionReason(election) })),
  ];
}

function removalReason(election: Election, nodeId: NodeId): string {
  if (election.dead.includes(nodeId)) return "it is dead and a live member can take its place";
  if (election.live.includes(nodeId))
    return `${election.wanted} servers are enough for this number of members`;
  return "it is not a member any more";
}

function additionReason(election: Election): string {
  return election.dead.length > 0
    ? "it replaces a dead server"
    : `this number of members wants ${election.wanted} servers`;
}

function largestOdd(limit: number): number {
  return limit <= 0 ? 0 : limit % 2 === 1 ? limit : limit - 1;
}
