import type { StorageNodeStatus } from "@cluster-os/api";

/**
 * The status as the CRD of release 0.1.0 accepts it. `desired.takeover` stays, and is rejected: that release's operator would
 * adopt a recovery without protecting the lost nodes' copies.
 */
export function releasedStorage(status: StorageNodeStatus): StorageNodeStatus {
  const { disks: _, diskProblems: _problems, ceph: _ceph, ...storage } = status;
  if (storage.cluster === undefined) return storage;
  const { damaged: _damaged, ...cluster } = storage.cluster;
  return { ...storage, cluster };
}
