import type { StorageClusterReport, StorageMember, StorageNodeSpec } from "@cluster-os/api";
import { DATA_POOL } from "./entities.ts";
import { filesystemOf, isAvailable, isClean } from "./health.ts";
import { viewOsds, type OsdView } from "./osds.ts";
import type { CephSnapshot } from "./output.ts";
import { withdrawnKeys } from "./plan-keys.ts";
import { EXPECTED_HEALTH_CHECK } from "./plan.ts";
import { isDamaged } from "./repair.ts";
import { fullness, remainingBytes } from "./space.ts";

export function reportCluster(
  ceph: CephSnapshot,
  desired: StorageNodeSpec,
  observedAt: string,
  wasNearFull = false,
): StorageClusterReport {
  const members = desired.members ?? [];
  const osds = viewOsds(ceph, members);
  const checks = Object.entries(ceph.status.health.checks)
    .filter(([code, check]) => code !== EXPECTED_HEALTH_CHECK && !check.muted)
    .map(([, check]) => check);
  const worst = ["HEALTH_ERR", "HEALTH_WARN"].find((level) =>
    checks.some(({ severity }) => severity === level),
  );
  const replicas = ceph.osdMap.pools.find(({ pool_name }) => pool_name === DATA_POOL)?.size ?? 0;
  const usedBytes = ceph.df.pools.reduce((sum, { stats }) => sum + stats.stored, 0);
  const freeBytes = remainingBytes(ceph);
  // The placement groups' states lag behind the OSD map by seconds.
  const hasAllReplicas = ceph.pgs.every(
    ({ acting }) => acting.filter((id) => osds.some((osd) => osd.id === id && osd.up)).length >= replicas,
  );
  return {
    observedAt,
    created: filesystemOf(ceph.filesystems) !== undefined,
    available: isAvailable(ceph.status, ceph.filesystems),
    health: worst ?? "HEALTH_OK",
    ...(isDamaged(ceph.status) && { damaged: true }),
    messages: checks.map(({ summary }) => summary.message),
    capacityBytes: Math.round(usedBytes + freeBytes),
    usedBytes: Math.round(usedBytes),
    replicas,
    redundant: replicas >= 2 && isClean(ceph) && hasAllReplicas,
    ...fullness(ceph, wasNearFull),
    quorum: ceph.status.quorum_names,
    osds: osds.flatMap(({ node, uuid, id, up, in: isIn }) => {
      if (node === undefined) return [];
      const okToStop = ceph.okToStop.includes(id) && keepsQuorumWithout(ceph, node);
      return [{ node, uuid, id, up, in: isIn, okToStop, safeToDestroy: ceph.safeToDestroy.includes(id) }];
    }),
    removed: members.filter((member) => isRemoved(ceph, desired, member, osds)).map(({ name }) => name),
  };
}

function keepsQuorumWithout({ status, monitors }: CephSnapshot, node: string): boolean {
  return status.quorum_names.filter((name) => name !== node).length > monitors.mons.length / 2;
}

function isRemoved(
  ceph: CephSnapshot,
  desired: StorageNodeSpec,
  member: StorageMember,
  osds: readonly OsdView[],
): boolean {
  const isMember = ({ name }: { name: string }): boolean => name === member.name;
  return (
    member.state !== "active" &&
    !osds.some(({ node }) => node === member.name) &&
    (!ceph.monitors.mons.some(isMember) || desired.monitors.some(isMember)) &&
    withdrawnKeys(ceph, desired, member, osds).length === 0
  );
}
