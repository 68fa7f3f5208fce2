/** Determines the current and the desired replica set for the controller's state. */
import type { ReplicaPosition, SlurmClusterSpec } from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { hasLabels, hasSlurm, type NodeInfo } from "./node-info.ts";

/** A replica that is not ready for this many milliseconds is replaced. */
const REPLACE_AFTER_MS = 300_000;

interface ReplicasObserved {
  readonly policy: SlurmClusterSpec["controller"];
  readonly nodeInfos: readonly NodeInfo[];
  readonly nowMs: number;
}

/**
 * Returns the replica set whose majority counts: the one that the newest replica reports, or `desired` if there is none. The
 * Lease holds only the desired set, which the replicas converge on one node at a time, and only while they have a majority.
 */
export function agreedReplicas(
  nodeInfos: readonly NodeInfo[],
  desired: readonly string[],
): readonly string[] {
  const [newest] = nodeInfos
    .flatMap(({ slurm }) => slurm?.controller ?? [])
    .toSorted((one, other) => comparePositions(other.replica, one.replica));
  return newest?.members ?? desired;
}

/** Returns whether a node reports a replica from this epoch. */
export function hasReplicaOf({ slurm }: NodeInfo, epoch: number): boolean {
  return slurm?.controller?.replica?.epoch === epoch;
}

/** Returns whether more than half of the replicas are ready. `expiredHolder` counts only if it is the only replica. */
export function hasMajority(
  nodeInfos: readonly NodeInfo[],
  replicas: readonly string[],
  expiredHolder: string | undefined,
): boolean {
  const reachable = replicas.filter(
    (name) =>
      (name !== expiredHolder || replicas.length === 1) &&
      nodeInfos.some((one) => one.name === name && one.isReady),
  );
  return reachable.length * 2 > replicas.length;
}

/** Returns the desired replica set, sorted. It retains current replicas unless they have failed, and prefers an odd size. */
export function desiredReplicas(
  { policy, nodeInfos, nowMs }: ReplicasObserved,
  present: readonly string[],
  holder?: string,
): readonly string[] {
  const candidates = nodeInfos.filter((node) => hasSlurm(node) && isCandidate(node, policy));
  const isRetained = ({ name, isReady, isGone, since }: NodeInfo): boolean =>
    name === holder || (present.includes(name) && (isReady || (!isGone && nowMs - since < REPLACE_AFTER_MS)));
  const ranked = candidates
    .filter((node) => isRetained(node) || node.isReady)
    .toSorted(
      (one, other) =>
        Number(other.name === holder) - Number(one.name === holder) ||
        Number(isRetained(other)) - Number(isRetained(one)) ||
        comparePositions(other.slurm?.controller?.replica, one.slurm?.controller?.replica) ||
        rankOf(policy.preference, one.name) - rankOf(policy.preference, other.name) ||
        compareText(one.name, other.name),
    );
  // There are no candidates to replace them.
  if (ranked.length === 0) return present;
  const maxCount = Math.min(policy.replicas, ranked.length);
  // An even set tolerates no more failures than the next smaller odd one. Existing replicas are not dropped for that reason.
  const count = Math.max(maxCount - (maxCount % 2 === 0 ? 1 : 0), Math.min(maxCount, present.length));
  const chosen = withPreferred(ranked.slice(0, count), ranked, policy.preference, holder).map(
    ({ name }) => name,
  );
  // A holder that is no longer a candidate must stay in the set to hand its state over.
  const isMissing = holder !== undefined && !chosen.includes(holder);
  return (isMissing ? [holder, ...chosen] : chosen).toSorted(compareText);
}

/**
 * Adds the most preferred node to the set if it outranks the holder, because it needs a replica before it can lead. It replaces a
 * replica that is not ready, or else the least preferred one.
 */
function withPreferred(
  chosen: readonly NodeInfo[],
  ranked: readonly NodeInfo[],
  preference: readonly string[],
  holder: string | undefined,
): readonly NodeInfo[] {
  const rank = ({ name }: Pick<NodeInfo, "name">): number => rankOf(preference, name);
  const [first] = ranked
    .filter(({ isReady, isCordoned }) => isReady && !isCordoned)
    .toSorted((one, other) => rank(one) - rank(other));
  if (holder === undefined || first === undefined || rank(first) >= rankOf(preference, holder)) return chosen;
  if (chosen.includes(first)) return chosen;
  const [last] = chosen
    .filter(({ name }) => name !== holder)
    .toSorted(
      (one, other) =>
        Number(one.isReady) - Number(other.isReady) ||
        rank(other) - rank(one) ||
        compareText(other.name, one.name),
    );
  return last === undefined ? chosen : [...chosen.filter((one) => one !== last), first];
}

/** Returns whether the spec allows a node to run the controller. */
export function isCandidate(
  node: NodeInfo,
  { candidates, candidateLabels }: SlurmClusterSpec["controller"],
): boolean {
  if (node.isExcluded || node.excludesControllerRole === true) return false;
  return (candidates?.includes(node.name) ?? true) && hasLabels(node, candidateLabels);
}

/** Returns a node's rank in the preference list. Lower is better, and unlisted nodes come last. */
export function rankOf(preference: readonly string[], name: string | undefined): number {
  const index = name === undefined ? -1 : preference.indexOf(name);
  return index === -1 ? preference.length : index;
}

/** Positive if `one` is newer. Undefined is older than any position. */
export function comparePositions(
  one: ReplicaPosition | undefined,
  other: ReplicaPosition | undefined,
): number {
  const [oneEpoch, otherEpoch] = [one?.epoch ?? -1, other?.epoch ?? -1];
  return oneEpoch - otherEpoch || (one?.sequence ?? -1) - (other?.sequence ?? -1);
}
