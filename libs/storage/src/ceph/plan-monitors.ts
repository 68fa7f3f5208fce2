import type { StorageNodeSpec } from "@cluster-os/api";
import { cephCommand, type CephCommand, type CephSnapshot, type MonDump, type MonStatus } from "./output.ts";

/** A monitor may join before the leader has received the desired state that lists it. */
export const SURPLUS_MONITOR_GRACE_MS = 60_000;
/** How long a joining monitor waits for those before it in the list. */
export const JOIN_SLOT_MS = 30_000;

/**
 * Removes at most one monitor, and none that the quorum needs.
 * @param unchangedForMs how long both the monitor map and the desired monitors have been as they are
 */
export function planMonitors(
  ceph: CephSnapshot,
  desired: StorageNodeSpec,
  unchangedForMs: number,
): CephCommand[] {
  const inQuorum = (name: string): boolean => ceph.status.quorum_names.includes(name);
  const surplus = ceph.monitors.mons
    .map(({ name }) => name)
    .filter((name) => !desired.monitors.some((monitor) => monitor.name === name))
    .filter((name) => {
      const state = desired.members?.find((member) => member.name === name)?.state;
      if (state === undefined && name !== desired.node.name) return false;
      return (state !== undefined && state !== "active") || unchangedForMs >= SURPLUS_MONITOR_GRACE_MS;
    });
  const absent = surplus.find((name) => !inQuorum(name));
  if (absent !== undefined) return [cephCommand("mon rm", { name: absent })];

  if (!desired.monitors.every(({ name }) => inQuorum(name))) return [];
  const keepsMajority = ceph.status.quorum_names.length - 1 > (ceph.monitors.mons.length - 1) / 2;
  // The leader goes last, because its removal moves the work to another node.
  const name = surplus.find((candidate) => candidate !== desired.node.name) ?? surplus[0];
  return name !== undefined && keepsMajority ? [cephCommand("mon rm", { name })] : [];
}

/** Monitors join one at a time, in the order of the list, but do not wait long for a node that is down. */
export function mayJoinNow(desired: StorageNodeSpec, map: MonDump, waitedMs: number): boolean {
  const missing = desired.monitors.filter(({ name }) => !map.mons.some((monitor) => monitor.name === name));
  return missing.findIndex(({ name }) => name === desired.node.name) <= 0 || waitedMs >= JOIN_SLOT_MS;
}

/**
 * Whether the local monitor's store is of no further use.
 * @param local the monitor's status from before `map` was fetched. A removed monitor exits, and has none
 * @param map the map of a quorum
 */
export function isMonitorRemoved(
  desired: StorageNodeSpec,
  local: MonStatus | undefined,
  map: MonDump,
): boolean {
  const isSelf = ({ name }: { name: string }): boolean => name === desired.node.name;
  if (map.fsid !== desired.fsid || map.mons.some(isSelf)) return false;
  const isJoining = local?.rank === -1 && desired.monitors.some(isSelf);
  return !isJoining;
}
