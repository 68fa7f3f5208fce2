/** What Ceph holds now, and how much room is left. */
import { dataFits, NEAR_FULL_GAP, plannedCapacity, type SizedDisk } from "./capacity.ts";
import { DATA_POOL } from "./entities.ts";
import { pgIs } from "./health.ts";
import type { CephSnapshot, OsdDump } from "./output.ts";

type Pool = OsdDump["pools"][number];

export function dataPoolOf({ osdMap }: Pick<CephSnapshot, "osdMap">): Pool | undefined {
  return osdMap.pools.find(({ pool_name }) => pool_name === DATA_POOL);
}

export function pgsOf({ pgs }: CephSnapshot, pool: Pool | undefined): CephSnapshot["pgs"] {
  return pgs.filter(({ pgid }) => pgid?.startsWith(`${pool?.pool}.`));
}

/** The size of all files, counted once. Undefined while a new manager has not received every placement group's figures. */
export function storedBytes({ df, pgs = [] }: Partial<CephSnapshot>): number | undefined {
  if (pgs.length === 0 || pgs.some(({ state }) => state === "unknown")) return undefined;
  return df?.pools.reduce((sum, { stats }) => sum + stats.stored, 0);
}

/** How much can be written before the first OSD is full. Ceph's own figure assumes that data follows the weights. */
export function remainingBytes(ceph: CephSnapshot): number {
  const pgs = pgsOf(ceph, dataPoolOf(ceph));
  const limits = (ceph.usage ?? []).flatMap(({ id, kb, kb_used }) => {
    const held = pgs.filter(({ acting }) => acting.includes(id)).length;
    const room = Math.max(0, kb * ceph.osdMap.full_ratio - kb_used) * 1024;
    return kb > 0 && held > 0 ? [(room * pgs.length) / held] : [];
  });
  if (limits.length > 0) return Math.min(...limits);
  return ceph.df.pools.find(({ name }) => name === DATA_POOL)?.stats.max_avail ?? 0;
}

/** Whether the files can be spread over these disks: they fit, or at least get as much room as they have now. */
export function hasRoomOn(ceph: CephSnapshot, disks: readonly SizedDisk[], replicas: number): boolean {
  const stored = storedBytes(ceph);
  if (stored === undefined) return false;
  return (
    dataFits(stored, disks, replicas) || plannedCapacity(disks, replicas) >= stored + remainingBytes(ceph)
  );
}

/** The used part of an OSD. Undefined until it has reported to the current manager. */
export function loadOf({ usage }: CephSnapshot, id: number): number | undefined {
  const own = usage?.find((osd) => osd.id === id && osd.kb > 0);
  return own && own.kb_used / own.kb;
}

/** Ceph ignores the flags of an OSD that is down or out. While a usage is unknown, `wasNearFull` stands. */
export function fullness(ceph: CephSnapshot, wasNearFull: boolean): { nearFull: boolean; full: boolean } {
  const serving = ceph.osdMap.osds.filter((osd) => osd.up === 1 && osd.in === 1);
  const isNearFull = ({ osd, state }: OsdDump["osds"][number]): boolean => {
    if (state.some((flag) => flag.endsWith("full"))) return true;
    const load = loadOf(ceph, osd);
    return load === undefined ? wasNearFull : load > ceph.osdMap.full_ratio - NEAR_FULL_GAP;
  };
  return { nearFull: serving.some(isNearFull), full: serving.some(({ state }) => state.includes("full")) };
}

/**
 * Whether removing a snapshot would free space now. Only clean placement groups trim, and earlier removals must have had their
 * effect. Once writes fail, it is enough that a full OSD gets some space back.
 */
export function canTrim(ceph: CephSnapshot): boolean {
  const { osds } = ceph.osdMap;
  const pgs = pgsOf(ceph, dataPoolOf(ceph));
  // The groups' states lag behind the OSD map.
  const clean = pgs.filter(
    ({ state, acting }) =>
      pgIs(state, "active", "clean") && !osds.some(({ osd, up }) => up === 0 && acting.includes(osd)),
  );
  if (
    clean.length === 0 ||
    clean.some(({ state }) => pgIs(state, "snaptrim") || pgIs(state, "snaptrim_wait"))
  )
    return false;
  const full = osds.filter(({ state }) => state.includes("full"));
  return (
    clean.length === pgs.length || full.some(({ osd }) => clean.some(({ acting }) => acting.includes(osd)))
  );
}
