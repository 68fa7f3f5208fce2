/** A healthy cluster of n1, n2 and n3, from output recorded with Ceph 18.2.7. The keys and the nearfull ratio were replaced. */
import { readFileSync } from "node:fs";
import type { StorageMember, StorageNodeSpec } from "@cluster-os/api";
import * as ceph from "../../src/ceph/index.ts";

const recorded = JSON.parse(
  readFileSync(new URL("golden/three-nodes.json", import.meta.url), "utf8"),
) as Record<string, unknown>;

export const KEY = `${"A".repeat(38)}==`;
export const OTHER_KEY = `${"B".repeat(38)}==`;
export type Snapshot = { -readonly [K in keyof ceph.CephSnapshot]: ceph.CephSnapshot[K] };

export function healthy(): Snapshot {
  return {
    status: ceph.CephStatus.parse(recorded["status"]),
    monitors: ceph.MonDump.parse(recorded["mon dump"]),
    osdMap: { ...ceph.OsdDump.parse(recorded["osd dump"]), nearfull_ratio: 0.67 },
    tree: ceph.OsdTree.parse(recorded["osd tree"]),
    filesystems: ceph.FsDump.parse(recorded["fs dump"]),
    auth: ceph.AuthList.parse(recorded["auth ls"]),
    df: ceph.Df.parse(recorded["df"]),
    pgs: ceph.PgDump.parse(recorded["pg dump"]).pg_stats,
    revision: 0,
    okToStop: [0, 1, 2],
    safeToDestroy: [],
  };
}

export const peer = (n: number) => ({ name: `n${n}`, address: `127.0.0.1${n}` });
export const uuid = (n: number) => `00000000-0000-4000-8000-00000000000${n}`;

export function member(n: number, state: StorageMember["state"] = "active"): StorageMember {
  return {
    ...peer(n),
    state,
    osd: { uuid: uuid(n), key: OTHER_KEY },
    ...(state !== "revoked" && { clientKey: KEY }),
  };
}

/** The desired state of n1. */
export function desired(members = [member(1), member(2), member(3)], monitors = [1, 2, 3]): StorageNodeSpec {
  const { fsid } = healthy().status;
  return { version: 1, fsid, node: peer(1), monitors: monitors.map(peer), clientKey: KEY, members };
}

/** Changes the OSD of node n. */
export function withOsd(
  snapshot: Snapshot,
  n: number,
  change: Partial<ceph.OsdDump["osds"][number]>,
): Snapshot {
  const osds = snapshot.osdMap.osds.map((osd) => (osd.uuid === uuid(n) ? { ...osd, ...change } : osd));
  return { ...snapshot, osdMap: { ...snapshot.osdMap, osds } };
}

export function withPools(snapshot: Snapshot, change: Partial<ceph.OsdDump["pools"][number]>): Snapshot {
  const pools = snapshot.osdMap.pools.map((pool) => ({ ...pool, ...change }));
  return { ...snapshot, osdMap: { ...snapshot.osdMap, pools } };
}

export function withQuorum(snapshot: Snapshot, ...nodes: number[]): Snapshot {
  return { ...snapshot, status: { ...snapshot.status, quorum_names: nodes.map((n) => `n${n}`) } };
}
