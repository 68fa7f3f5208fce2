/**
 * A placement group turns "laggy", and blocks all requests, when its OSD is a few seconds late in renewing its read lease.
 * Ceph 18 clears that state when a replica acknowledges a lease, so with only one copy it lasts until the OSD restarts, even
 * through a new peering. See https://tracker.ceph.com/issues/61650. A longer lease would delay every failover.
 */
import { pgIs } from "./health.ts";
import { cephCommand, type CephCommand, type CephSnapshot } from "./output.ts";

/** Longer than a lease's renewal and its report, so that a release without the fault recovers automatically. */
export const LAGGY_LIMIT_MS = 8_000;

/** Makes each OSD with such a group exit. systemd starts it again. */
export function planLaggyRestarts({ pgs, osdMap }: Pick<CephSnapshot, "pgs" | "osdMap">): CephCommand[] {
  const blocked = pgs
    .filter(({ state, acting }) => acting.length === 1 && pgIs(state, "active", "laggy"))
    .flatMap(({ acting }) => acting);
  return osdMap.osds
    .filter(({ osd, up }) => up === 1 && blocked.includes(osd))
    .map(({ osd }) => cephCommand("osd stop", { ids: [String(osd)] }));
}
