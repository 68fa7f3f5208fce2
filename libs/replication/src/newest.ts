import type { ReplicaId } from "./manifest.ts";
import { comparePositions, showPosition, type Position } from "./position.ts";
import { SOUND_RULES, type ReplicationRules } from "./rules.ts";
import type { ReplicaReport } from "./replica-report.ts";

export type Choice =
  /** `holders` have the newest snapshot that may have been acknowledged. Nominate one of them. */
  | {
      readonly kind: "newest";
      readonly position: Position;
      readonly holders: readonly ReplicaId[];
      /** The replica set of that snapshot. */
      readonly replicas: readonly ReplicaId[];
    }
  /** A majority has reported and none has a snapshot, so there has been no leader yet. */
  | { readonly kind: "empty"; readonly replicas: readonly ReplicaId[] }
  /** There are too few reports to decide. `asked` lists the replicas that have not reported. */
  | { readonly kind: "waiting"; readonly reason: string; readonly asked: readonly ReplicaId[] };

/**
 * Determines from the reports which replicas have the newest snapshot. It decides only once a majority of the replica set has
 * reported, because the reports then include everything that was acknowledged. The set is the one that the newest snapshot names,
 * or `replicas` if there is no snapshot.
 *
 * A damaged replica counts only if the chosen snapshot is at least as new as anything that it may have acknowledged.
 */
export function newest(
  reports: readonly ReplicaReport[],
  replicas: readonly ReplicaId[],
  rules: ReplicationRules = SOUND_RULES,
): Choice {
  const best = bestOf(reports, rules);
  const set = best?.replicas ?? replicas;
  const responses = reports.filter(({ replica }) => set.includes(replica));
  const counted = responses.filter((report) => rules.counts(report, best?.position));
  if (counted.length < rules.majority(set.length)) {
    return { kind: "waiting", ...missing(set, responses, counted, rules.majority(set.length)) };
  }
  if (best?.position === undefined) return { kind: "empty", replicas: set };
  const { position } = best;
  const holders = reports
    .filter((report) => report.position !== undefined && comparePositions(report.position, position) === 0)
    .map(({ replica }) => replica);
  return { kind: "newest", position, holders, replicas: set };
}

function bestOf(reports: readonly ReplicaReport[], rules: ReplicationRules): ReplicaReport | undefined {
  return reports
    .filter(({ position }) => position !== undefined)
    .reduce<ReplicaReport | undefined>(
      (best, report) =>
        best?.position && report.position && rules.compare(report.position, best.position) <= 0
          ? best
          : report,
      undefined,
    );
}

function missing(
  set: readonly ReplicaId[],
  responses: readonly ReplicaReport[],
  counted: readonly ReplicaReport[],
  needed: number,
): { readonly reason: string; readonly asked: readonly ReplicaId[] } {
  const unresponsive = set.filter((replica) => responses.every((report) => report.replica !== replica));
  const damaged = responses.filter((report) => !counted.includes(report));
  const parts = [
    `${counted.length} of ${set.length} replicas are available, ${needed} are needed`,
    ...(unresponsive.length > 0 ? [`no response from ${unresponsive.join(", ")}`] : []),
    ...damaged.map(({ replica, lost }) => `${replica} has lost its snapshot ${showPosition(lost)}`),
  ];
  return { reason: parts.join("; "), asked: unresponsive };
}
