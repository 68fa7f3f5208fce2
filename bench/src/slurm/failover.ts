import { percentile } from "../latencies.ts";

import type { Acknowledged } from "./power-cut.ts";

/** The timings of one controller failover, in milliseconds since the power cut. */
export interface Failover extends Acknowledged {
  /** When slurmctld started on another machine. Absent if a backup was already running. */
  readonly startedMs?: number;
}

/** Formats a row: the failed node, the number of runs, and the medians and maximums in seconds. */
export function failoverRow(failedNode: string, failovers: readonly Failover[]): readonly string[] {
  const cell = (of: (failover: Failover) => number | undefined, share: number): string => {
    const sorted = failovers
      .map(of)
      .filter((ms) => ms !== undefined)
      .toSorted((one, other) => one - other);
    return sorted.length === 0 ? "" : (percentile(sorted, share) / 1000).toFixed(1);
  };
  return [
    failedNode,
    String(failovers.length),
    cell(({ startedMs }) => startedMs, 0.5),
    cell(({ newMs }) => newMs, 0.5),
    cell(({ newMs }) => newMs, 1),
    cell(({ repeatedMs }) => repeatedMs, 0.5),
    cell(({ repeatedMs }) => repeatedMs, 1),
  ];
}
