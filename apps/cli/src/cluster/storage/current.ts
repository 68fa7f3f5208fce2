/** What the CLI knows about storage without the operator: from gossip, the clock and the node's own report. */
import {
  currentStorageStatus,
  STORAGE_RECOVERY_ADVICE,
  type ClusterStatus,
  type NodeStatus,
  type SharedFilesystemObject,
  type StorageNodeStatus,
} from "@cluster-os/api";

export const NO_QUORUM = `too few of Ceph's monitors respond; power on their nodes or, ${STORAGE_RECOVERY_ADVICE}`;

export interface LocalEvidence {
  readonly status: NodeStatus | undefined;
  readonly cluster: ClusterStatus | undefined;
  readonly nowMs: number;
}

/** Whether the node's mount hangs and no quorum responds to its queries. */
export function lacksQuorum(report: StorageNodeStatus | undefined): boolean {
  return report?.mount.state === "Unavailable" && report.mount.message?.startsWith("no quorum of") === true;
}

export function currentFilesystem(
  filesystem: SharedFilesystemObject | undefined,
  { status, cluster, nowMs }: LocalEvidence,
): SharedFilesystemObject | undefined {
  if (!filesystem?.status) return filesystem;
  const failed = (cluster?.nodes ?? []).filter((node) => node.status === "failed").map(({ name }) => name);
  return {
    ...filesystem,
    status: currentStorageStatus(filesystem.status, { failed, nowMs, timeoutScale: status?.patience ?? 1 }),
  };
}
