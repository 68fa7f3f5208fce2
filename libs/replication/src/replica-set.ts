import { compareText } from "@cluster-os/std";
import type { ReplicaId } from "./manifest.ts";

export interface SetChange {
  readonly now: readonly ReplicaId[];
  readonly wish: readonly ReplicaId[];
  /** The leader is never removed. Leadership must move first. */
  readonly leader: ReplicaId;
  /** The replicas that have the newest snapshot, including the leader. */
  readonly current: readonly ReplicaId[];
}

/**
 * Returns the next replica set on the way from `now` to the desired set `wish`, or undefined if no change is needed or safe. It
 * adds or removes one node, so that any majority of the old set overlaps any majority of the new one. A node is added only once
 * it has caught up, and removed only if a majority of the remaining set has caught up.
 */
export function nextReplicas({
  now,
  wish: desired,
  leader,
  current,
}: SetChange): readonly ReplicaId[] | undefined {
  const isCurrent = (replica: ReplicaId): boolean => current.includes(replica);
  const joining = desired.filter((replica) => !now.includes(replica));
  const ready = joining.find(isCurrent);
  if (ready !== undefined) return [...now, ready].sort(compareText);
  // A replica that is being replaced stays until its replacement has joined. A surplus replica may be removed.
  if (joining.length > 0 && now.length <= desired.length) return undefined;
  const leaving = now.filter((replica) => !desired.includes(replica) && replica !== leader);
  // Remove lagging or unreachable replicas first, because they do not contribute to a majority.
  const first = leaving.find((replica) => !isCurrent(replica)) ?? leaving[0];
  if (first === undefined) return undefined;
  const remaining = now.filter((replica) => replica !== first);
  return remaining.filter(isCurrent).length * 2 > remaining.length ? remaining : undefined;
}
