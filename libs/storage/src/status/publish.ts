import type { StorageNodeStatus } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";

/**
 * The leader queries Ceph every ten seconds, so every third result is published, as soon as it arrives. The published one then stays
 * well within STORAGE_REPORT_MAX_AGE_MS.
 */
const OBSERVATION_GAP_MS = 25_000;
/** If the next query is slow, the last result is published after this time. */
const LEADER_REFRESH_MS = 35_000;
const REFRESH_MS = 600_000;

/** Fields that change all the time without any change of state. */
const DRIFTING = new Set(["observedAt", "usedBytes", "capacityBytes", "availableBytes", "messages"]);

export interface Published {
  readonly status: StorageNodeStatus;
  readonly at: Instant;
}

/** What to show in the ClusterNode: a change of state at once, and drifting numbers only now and then. */
export function nextPublished(
  last: Published | undefined,
  status: StorageNodeStatus,
  now: Instant,
): Published {
  const refreshMs = status.cluster || status.directories ? LEADER_REFRESH_MS : REFRESH_MS;
  const isCurrent =
    last &&
    now - last.at < refreshMs &&
    observationGapMs(last.status, status) < OBSERVATION_GAP_MS &&
    significantPartOf(last.status) === significantPartOf(status);
  return isCurrent ? last : { status, at: now };
}

/** Absolute, because the wall clock may have been stepped back. */
function observationGapMs({ cluster: before }: StorageNodeStatus, { cluster }: StorageNodeStatus): number {
  return before && cluster ? Math.abs(Date.parse(cluster.observedAt) - Date.parse(before.observedAt)) : 0;
}

function significantPartOf(status: StorageNodeStatus): string {
  return JSON.stringify(status, (key, value: unknown) => (DRIFTING.has(key) ? value !== undefined : value));
}
