/** If a job, a write to /home or the hub's page has failed for two minutes, `status` names a problem. */

export const OUTAGE_MS = 120_000;

/** One run of `status` on a machine, during which a probe there kept failing. */
export interface StatusSample {
  readonly machine: string;
  /** For example "a job". */
  readonly probe: string;
  /** When the first attempt without a success started. It identifies the outage. */
  readonly failingSinceMs: number;
  /** When `status` started. */
  readonly atMs: number;
  /** True if `status` listed a problem or failed with an error. */
  readonly namesProblem: boolean;
}

/**
 * Describes each outage that `status` hid in two consecutive samples. One is not enough, because a blocked request may complete just
 * after the cluster has recovered.
 */
export function hiddenOutages(samples: readonly StatusSample[], limitMs: number = OUTAGE_MS): string[] {
  const late = samples.filter(({ atMs, failingSinceMs }) => atMs - failingSinceMs >= limitMs);
  const outages = Map.groupBy(late, (one) => `${one.machine} ${one.probe} ${one.failingSinceMs}`);
  return [...outages.values()].flatMap((all) => {
    const hidden = all.find((one, at) => !one.namesProblem && all[at - 1]?.namesProblem === false);
    if (!hidden) return [];
    const seconds = Math.round((hidden.atMs - hidden.failingSinceMs) / 1000);
    return `${hidden.probe} had failed on ${hidden.machine} for ${seconds} s, but status named no problem`;
  });
}
