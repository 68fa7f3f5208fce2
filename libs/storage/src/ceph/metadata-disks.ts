/**
 * Chooses the disks of the metadata pool. It gets there by explicit placements and not by a CRUSH rule: Ceph ignores a placement
 * with an OSD that is out, and then uses any disk, whereas a rule would leave the group without that copy.
 */
import { fullRatioFor, hostSizes, NEAR_FULL_GAP } from "./capacity.ts";
import type { PlacedOsd } from "./osds.ts";
import type { CephSnapshot, OsdDump } from "./output.ts";
import { loadOf, pgsOf } from "./space.ts";

/** How far below NearFull an SSD must stay to keep the metadata, and to get it. The difference prevents moves back and forth. */
const KEEP_GAP = 0.05;
const TAKE_GAP = 0.15;
/** RocksDB takes more space than the pool reports. */
const OVERHEAD = 2;

/** The SSDs with room if they can hold every copy, and otherwise all `osds`. Undefined while an SSD's usage is unknown. */
export function metadataDisks(
  ceph: CephSnapshot,
  pool: OsdDump["pools"][number],
  osds: readonly PlacedOsd[],
): readonly PlacedOsd[] | undefined {
  const ssds = osds.filter(
    ({ id }) => ceph.tree.nodes.find((node) => node.id === id)?.device_class === "ssd",
  );
  if (ssds.length === osds.length || hostSizes(ssds).length < pool.size) return osds;
  if (ssds.some(({ id }) => loadOf(ceph, id) === undefined)) return undefined;
  const holders = pgsOf(ceph, pool).flatMap(({ up = [] }) => up);
  const isOnSsds = holders.every((holder) => ssds.some(({ id }) => id === holder));
  const stored = ceph.df.pools.find(({ name }) => name === pool.pool_name)?.stats.stored ?? 0;
  const roomy = ssds.filter(({ id, bytes }) => {
    const room =
      Math.min(ceph.osdMap.full_ratio, fullRatioFor(bytes)) - NEAR_FULL_GAP - (loadOf(ceph, id) ?? 1);
    return room > (isOnSsds && holders.includes(id) ? KEEP_GAP : TAKE_GAP + (OVERHEAD * stored) / bytes);
  });
  return hostSizes(roomy).length < pool.size ? osds : roomy;
}
