import { compareText, type Instant } from "@cluster-os/std";
import type { NodeId } from "@cluster-os/identity";
import { canBeServer, isOptedOut, isUnfit, serverPenalty } from "../fitness.ts";
import type { AutopilotNode, AutopilotObserved } from "./observed.ts";

/** The workers that could become servers. */
export interface Candidates {
  /** The candidates that are ready now, best first. */
  readonly ready: readonly NodeId[];
  /** When the next candidate becomes ready. */
  readonly readyAt?: Instant;
  /** A clause that explains why there are too few candidates. */
  readonly none: string;
}

/**
 * Lists the workers that could become servers. A candidate is alive, has a working Kubernetes that is as new
 * as the servers', and has been healthy for the stabilization period, which excludes flapping nodes.
 *
 * Unfit nodes come last. Otherwise, zones with the fewest voters come first, then nodes with fewer failed
 * promotions, then the better hardware.
 */
export function candidates(observed: AutopilotObserved, now: Instant): Candidates {
  const { nodes, servers, voters, policy } = observed;
  const taken = new Set([...servers, ...(voters ?? []).map(({ nodeId }) => nodeId)]);
  const workers = nodes.filter(({ nodeId, isRetiring }) => !taken.has(nodeId) && !isRetiring);
  const eligible = workers.filter(({ limits }) => canBeServer(limits));
  const healthy = eligible.filter(
    ({ isAlive, isReady, wellSince }) => isAlive && isReady && wellSince !== undefined,
  );
  const current = healthy.filter(({ isOutdated }) => isOutdated !== true);
  const readyAt = (node: AutopilotNode): Instant => (node.wellSince ?? Infinity) + policy.stabilisationMs;
  const ready = current.filter((node) => now >= readyAt(node));
  // Failed and retiring servers may be replaced, so they do not count towards their zone.
  const stays = (server: NodeId): boolean =>
    nodes.some(
      ({ nodeId, failedSince, isRetiring, limits }) =>
        nodeId === server && failedSince === undefined && !isRetiring && !isOptedOut(limits),
    );
  const zoneSize = zoneCounts(observed, servers.filter(stays));
  const sorted = ready.toSorted(
    (left, right) =>
      Number(isUnfit(left.limits)) - Number(isUnfit(right.limits)) ||
      zoneSizeOf(zoneSize, left) - zoneSizeOf(zoneSize, right) ||
      left.setbacks - right.setbacks ||
      serverPenalty(left.limits) - serverPenalty(right.limits) ||
      left.rank - right.rank ||
      compareText(left.nodeId, right.nodeId),
  );
  const next = Math.min(...current.filter((node) => now < readyAt(node)).map(readyAt));
  return {
    ready: sorted.map(({ nodeId }) => nodeId),
    ...(Number.isFinite(next) && { readyAt: next }),
    none: describeLack([workers.length, eligible.length, healthy.length, current.length, ready.length]),
  };
}

/**
 * Picks the server to demote: drained, retiring, opted out, unfit, in the fullest zone, on worse hardware, or with the
 * highest index.
 */
export function leastNeeded(observed: AutopilotObserved, serving: readonly NodeId[]): NodeId {
  const zoneSize = zoneCounts(observed, serving);
  const known = new Map(observed.nodes.map((node) => [node.nodeId, node]));
  const weight = (nodeId: NodeId): readonly number[] => {
    const node = known.get(nodeId);
    const limits = node?.limits;
    return [
      // It may be powered off at any moment.
      Number(node?.isDrained === true),
      node?.isRetiring === false ? 0 : 1,
      Number(isOptedOut(limits)),
      Number(isUnfit(limits)),
      node ? zoneSizeOf(zoneSize, node) : 0,
      serverPenalty(limits),
      node?.rank ?? 0,
    ];
  };
  const [least] = serving.toSorted((left, right) => {
    const [a, b] = [weight(left), weight(right)];
    const at = a.findIndex((value, position) => value !== b[position]);
    return at < 0 ? compareText(left, right) : Math.sign((b[at] ?? 0) - (a[at] ?? 0));
  });
  return least as NodeId;
}

/**
 * If one zone has a majority of the voters, finds a candidate in another zone. It returns one only if no zone
 * would have a majority afterwards, so that roles do not move back and forth.
 */
export function crowdedZone(
  observed: AutopilotObserved,
  serving: readonly NodeId[],
  ready: readonly NodeId[],
): { readonly nodeId: NodeId; readonly zone: string } | undefined {
  const zoneSize = zoneCounts(observed, serving);
  const [fullest] = [...zoneSize].sort(([, left], [, right]) => right - left);
  if (!fullest || serving.length < 3) return undefined;
  const [zone, count] = fullest;
  const majority = Math.floor(serving.length / 2) + 1;
  if (count < majority || count - 1 >= majority) return undefined;
  const nodeId = ready.find((candidate) => {
    const { zone: other, limits } = observed.nodes.find((node) => node.nodeId === candidate) ?? {};
    // An unfit server is the first to be demoted, which would undo the promotion.
    if (isUnfit(limits)) return false;
    return other !== undefined && other !== zone && (zoneSize.get(other) ?? 0) + 1 < majority;
  });
  return nodeId === undefined ? undefined : { nodeId, zone };
}

function zoneCounts({ nodes }: AutopilotObserved, servers: readonly NodeId[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { nodeId, zone } of nodes) {
    if (zone !== undefined && servers.includes(nodeId)) counts.set(zone, (counts.get(zone) ?? 0) + 1);
  }
  return counts;
}

function zoneSizeOf(zoneSize: ReadonlyMap<string, number>, { zone }: AutopilotNode): number {
  return zone === undefined ? 0 : (zoneSize.get(zone) ?? 0);
}

/** Names the first condition that no worker meets, given the number of workers left after each. */
function describeLack([
  workers = 0,
  eligible = 0,
  healthy = 0,
  current = 0,
  ready = 0,
]: readonly number[]): string {
  if (workers === 0) return "there is no other node";
  if (eligible === 0) return "every worker has controlPlane: never or too little memory";
  if (healthy === 0) return "no worker is healthy";
  if (current === 0) return "no healthy worker runs the servers' Kubernetes version yet";
  return ready === 0
    ? "no worker has been healthy for long enough"
    : "one more worker is too few: it would make an even number";
}
