import { CEPH_FILESYSTEM_NAME } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";
import {
  clusterFullRatio,
  dataFits,
  dataPgsFor,
  MAX_REPLICAS,
  METADATA_PGS,
  NEAR_FULL_GAP,
} from "./capacity.ts";
import { DATA_POOL, METADATA_POOL } from "./entities.ts";
import { filesystemOf, isClean, pgIs } from "./health.ts";
import { isOutgoing, placedOsds, type OsdView } from "./osds.ts";
import { cephCommand, type CephCommand, type CephSnapshot } from "./output.ts";
import { dataPoolOf, hasRoomOn, loadOf, storedBytes } from "./space.ts";

const BACKFILL_FULL_GAP = 0.03;
/** Ceph stops copying data to an OSD at about this part of the capacity. */
const BACKFILL_LOAD = 0.95;

function countNodes(osds: readonly OsdView[]): number {
  return new Set(osds.map((osd) => osd.node ?? osd.uuid)).size;
}

/** Grows with the nodes that run an OSD, and shrinks only when nodes leave: a failure never lowers the goal. */
export function replicasFor(osds: readonly OsdView[], current: number): number {
  const running = countNodes(osds.filter((osd) => osd.up && !isOutgoing(osd)));
  if (running === 0) return current;
  const remaining = countNodes(osds.filter((osd) => osd.hasStarted && osd.fate !== "retire"));
  return Math.min(MAX_REPLICAS, Math.max(running, Math.min(current, remaining)));
}

/** {@link replicasFor}, as far as there is room. A copy that does not fit would fill an OSD, which stops all writes. */
export function replicaGoal(ceph: CephSnapshot, osds: readonly OsdView[], current: number): number {
  const placed = placedOsds(osds);
  let goal = replicasFor(osds, current);
  if (filesystemOf(ceph.filesystems) === undefined) return goal;
  while (goal > current && !hasRoomOn(ceph, placed, goal)) goal -= 1;
  const isCrowded =
    countNodes(placed) >= MAX_REPLICAS &&
    osds.some(({ fate }) => fate === "retire") &&
    !dataFits(storedBytes(ceph) ?? 0, placed, MAX_REPLICAS, BACKFILL_LOAD);
  return isCrowded ? Math.min(goal, MAX_REPLICAS - 1) : goal;
}

/** Creates the pools and the file system once an OSD runs, and keeps their settings in step with the OSDs. */
export function planPools(ceph: CephSnapshot, osds: readonly OsdView[], timeoutScale: number): CephCommand[] {
  const running = osds.filter((osd) => osd.up && !isOutgoing(osd));
  if (running.length === 0) return [];
  return [
    ...planRatios(ceph, osds),
    ...planPool(ceph, osds, METADATA_POOL, METADATA_PGS),
    ...planPool(ceph, osds, DATA_POOL, dataPgsFor(running.length)),
    ...planFilesystem(ceph, new Timeouts(timeoutScale)),
  ];
}

/** The ratio falls only as far as leaves the fullest OSD short of nearly full. */
function fullRatioGoal(ceph: CephSnapshot, osds: readonly OsdView[]): number {
  const placed = placedOsds(osds);
  const pool = dataPoolOf(ceph);
  const goal = clusterFullRatio(placed, replicaGoal(ceph, osds, pool?.size ?? 1));
  if (pool === undefined) return goal;
  const loads = osds
    .filter((osd) => osd.up || (osd.in && osd.hasStarted))
    .map(({ id }) => loadOf(ceph, id) ?? 1);
  const floor = Math.ceil(100 * Math.max(...loads)) / 100 + NEAR_FULL_GAP;
  return Math.max(goal, Math.min(ceph.osdMap.full_ratio, floor));
}

/**
 * While Ceph flags a pool as nearfull, the kernel's client makes every write synchronous. An OSD has only its highest flag, so with
 * the ratio of backfillfull, that one is never set.
 */
function planRatios(ceph: CephSnapshot, osds: readonly OsdView[]): CephCommand[] {
  const { osdMap } = ceph;
  const full = fullRatioGoal(ceph, osds);
  const ratios = [
    ["osd set-nearfull-ratio", osdMap.nearfull_ratio, full - BACKFILL_FULL_GAP],
    ["osd set-backfillfull-ratio", osdMap.backfillfull_ratio, full - BACKFILL_FULL_GAP],
    ["osd set-full-ratio", osdMap.full_ratio, full],
  ] as const;
  return ratios
    .filter(([, actual, desired]) => Math.abs(actual - desired) > 0.001)
    .map(([prefix, , desired]) => cephCommand(prefix, { ratio: Number(desired.toFixed(2)) }));
}

function planPool(ceph: CephSnapshot, osds: readonly OsdView[], name: string, pgs: number): CephCommand[] {
  const set = (setting: string, value: number, more = {}): CephCommand =>
    cephCommand("osd pool set", { pool: name, var: setting, val: String(value), ...more });
  const pool = ceph.osdMap.pools.find(({ pool_name }) => pool_name === name);
  const size = replicaGoal(ceph, osds, pool?.size ?? 1);
  if (pool === undefined)
    return [cephCommand("osd pool create", { pool: name, pg_num: pgs, pgp_num: pgs, size })];
  if (pool.size !== size) return [set("size", size, { yes_i_really_mean_it: size === 1 })];

  const minSize = size === MAX_REPLICAS ? 2 : 1;
  // A placement group with fewer replicas than min_size stops serving until it has recovered.
  const hasReplicas =
    ceph.pgs.length > 0 && ceph.pgs.every((pg) => pgIs(pg.state, "active") && pg.acting.length >= minSize);
  if (pool.min_size > minSize || (pool.min_size < minSize && hasReplicas)) return [set("min_size", minSize)];
  return pool.pg_num_target < pgs && isClean(ceph) ? [set("pg_num", pgs)] : [];
}

function planFilesystem({ filesystems, monitors }: CephSnapshot, timeouts: Timeouts): CephCommand[] {
  const fs_name = CEPH_FILESYSTEM_NAME;
  const filesystem = filesystemOf(filesystems);
  // Without `force`, Ceph rejects a metadata pool that is not empty.
  if (filesystem === undefined)
    return [cephCommand("fs new", { fs_name, metadata: METADATA_POOL, data: DATA_POOL })];
  const settings = [
    ["session_timeout", timeouts.seconds(30)],
    // An evicted node's open files fail. Jobs must get through a network outage of two minutes, and TCP's backoff after it.
    ["session_autoclose", Math.max(240, timeouts.seconds(60))],
    ["standby_count_wanted", monitors.mons.length > 1 ? 1 : 0],
  ] as const;
  return settings
    .filter(([name, value]) => filesystem[name] !== value)
    .map(([name, value]) => cephCommand("fs set", { fs_name, var: name, val: String(value) }));
}
