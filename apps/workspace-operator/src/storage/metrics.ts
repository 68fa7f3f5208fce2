import {
  findCondition,
  SHARED_FILESYSTEM_CONDITIONS,
  type SharedFilesystemStatus,
  type StorageClusterReport,
} from "@cluster-os/api";
import type { Observable, Sample } from "@cluster-os/kube/metrics";

export interface StorageSummary {
  readonly status: SharedFilesystemStatus;
  /** Ceph's report, if it is recent. */
  readonly cluster: StorageClusterReport | undefined;
}

/** `latest` is undefined in a replica that does not lead, so that sums over all replicas count once. */
export function storageMetrics(latest: () => StorageSummary | undefined): readonly Observable[] {
  const gauge = (
    name: string,
    help: string,
    labelNames: readonly string[],
    samples: (summary: StorageSummary) => readonly Sample[],
  ): Observable => ({
    name: `cluster_os_storage_${name}`,
    help,
    labelNames,
    read: () => {
      const summary = latest();
      return summary ? samples(summary) : [];
    },
  });
  const reported = (
    name: string,
    help: string,
    value: (cluster: StorageClusterReport) => number,
  ): Observable => gauge(name, help, [], ({ cluster }) => (cluster ? [{ value: value(cluster) }] : []));
  return [
    gauge("condition", "1 where a condition of the SharedFilesystem is True.", ["condition"], ({ status }) =>
      SHARED_FILESYSTEM_CONDITIONS.map((condition) => ({
        labels: { condition },
        value: Number(findCondition(status.conditions, condition)?.status === "True"),
      })),
    ),
    reported("capacity_bytes", "Space for files, after replication.", ({ capacityBytes }) => capacityBytes),
    reported("used_bytes", "Space used by files.", ({ usedBytes }) => usedBytes),
    reported("replicas", "Number of copies that are kept of each file.", ({ replicas }) => replicas),
    reported(
      "health",
      "Ceph's health: 0 is OK, 1 a warning and 2 an error.",
      ({ health }) => ["HEALTH_WARN", "HEALTH_ERR"].indexOf(health) + 1,
    ),
    reported("damaged", "1 while Ceph has found corrupt or missing data.", ({ damaged }) =>
      Number(damaged === true),
    ),
    reported("monitors_in_quorum", "Number of Ceph monitors in the quorum.", ({ quorum }) => quorum.length),
    gauge("disabled", "1 while spec.disabled is set.", [], ({ status }) => [
      { value: Number(findCondition(status.conditions, "Ready")?.reason === "Disabled") },
    ]),
    gauge(
      "disk_problem",
      "1 for each disk that is Slow or Flapping.",
      ["node", "disk", "reason"],
      ({ status }) => (status.diskProblems ?? []).map((labels) => ({ labels, value: 1 })),
    ),
    gauge("osd_up", "1 where all OSDs of a node are running.", ["node"], ({ cluster }) =>
      [...Map.groupBy(cluster?.osds ?? [], ({ node }) => node)].map(([node, osds]) => ({
        labels: { node },
        value: Number(osds.every(({ up }) => up)),
      })),
    ),
  ];
}
