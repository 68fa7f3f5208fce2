import type { StorageNodeStatus } from "@cluster-os/api";
import type { Instant } from "@cluster-os/std";

/** Well within STORAGE_REPORT_MAX_AGE_MS, so that the leader's report always counts as recent. */
const LEADER_REFRESH_MS = 15_000;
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
  const isCurrent = last && now - last.at < refreshMs && essenceOf(last.status) === essenceOf(status);
  return isCurrent ? last : { status, at: now };
}

function essenceOf(status: StorageNodeStatus): string {
  return JSON.stringify(status, (key, value: unknown) => (DRIFTING.has(key) ? value !== undefined : value));
}
