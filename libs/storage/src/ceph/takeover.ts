/** The decisions of `cluster-os recover --storage`, by which one surviving node becomes the only monitor. */
import {
  CEPH_FILESYSTEM_NAME,
  type StorageMember,
  type StorageNodeSpec,
  type StorageTakeover,
} from "@cluster-os/api";
import { asLost } from "../placement/takeover.ts";
import { DATA_POOL, METADATA_POOL } from "./entities.ts";
import { filesystemOf } from "./health.ts";
import { cephCommand, type CephCommand, type CephSnapshot } from "./output.ts";

export interface TakeoverObserved {
  readonly desired: StorageNodeSpec;
  /** The nodes that respond on the mesh. */
  readonly alive: readonly string[];
  /** The monitors according to the local one. Undefined if this node has no store that was ever in a quorum. */
  readonly monitorMap: readonly string[] | undefined;
  readonly hasOsd: boolean;
}

export interface TakeoverPlan {
  readonly isRebuilt: boolean;
  /** The nodes that are abandoned. */
  readonly lost: readonly string[];
}

/** For a cluster without a quorum. Rejects the takeover while there is a way that loses less. */
export function planTakeover({
  desired,
  alive,
  monitorMap,
  hasOsd,
}: TakeoverObserved): TakeoverPlan | { readonly refusal: string } {
  if (desired.disabled)
    return { refusal: "shared storage is disabled; unset spec.disabled of the SharedFilesystem" };
  if (!hasOsd) return { refusal: "this node stores no files; run the command on a node that does" };
  const self = desired.node.name;
  const monitors = monitorMap ?? desired.monitors.map(({ name }) => name);
  const running = monitors.filter((name) => name !== self && alive.includes(name));
  if (monitorMap === undefined && running.length > 0)
    return {
      refusal: `a monitor's node still responds, and has more of Ceph's state; run the command on ${running.join(" or ")}`,
    };
  if (monitorMap !== undefined && (running.length + 1) * 2 > monitors.length)
    return {
      refusal: `the files return without a recovery once the monitors run on ${[self, ...running].join(" and ")}; see \`journalctl -u cluster-os-ceph-mon\` there. If a node's disk has failed, power it off and recover on another`,
    };
  const storing = (desired.members ?? []).filter(({ osd }) => osd).map(({ name }) => name);
  const isRebuilt = monitorMap === undefined;
  // A rebuilt store has only the keys of the local OSDs.
  const isLost = (name: string): boolean => name !== self && (isRebuilt || !alive.includes(name));
  return { isRebuilt, lost: [...new Set([...monitors, ...storing])].filter(isLost).sort() };
}

/** The survivor's desired state, which the operator adopts later. */
export function desiredAfterTakeover(
  { founder: _, ...desired }: StorageNodeSpec,
  {
    lost,
    takeover,
    monitorKey,
  }: { readonly lost: readonly string[]; readonly takeover: StorageTakeover; readonly monitorKey: string },
): StorageNodeSpec {
  const { node, clientKey, osd, monitors } = desired;
  const known: readonly StorageMember[] = desired.members ?? [
    { ...node, clientKey, ...(osd && { osd: { uuid: osd.uuid, key: osd.key } }), state: "active" },
    ...monitors
      .filter(({ name }) => name !== node.name)
      .map((peer) => ({ ...peer, state: "active" as const })),
  ];
  const members = known.map((member): StorageMember => {
    if (member.name === node.name) return { ...member, state: "active" };
    return lost.includes(member.name) ? asLost(member) : member;
  });
  // More than the other monitors can have received while this node's copy was out of date.
  const revision = (desired.revision ?? 0) + 1000;
  return { ...desired, revision, takeover, monitors: [node], monitorKey, members };
}

/**
 * The runs of osdmaptool for {@link countUncovered}. A survivor that was shut down before the others is down in the map, but has
 * its replicas. --mark-up-in would also give placement groups to an empty OSD: one that is out, or has weight 0.
 */
export function mappingArguments(surviving: readonly number[]): readonly (readonly string[])[] {
  const marks = [[], ...surviving.map((id) => ["--mark-up", String(id)])];
  return marks.map((mark) => [...mark, "--test-map-pgs-dump"]);
}

/**
 * Counts the placement groups that no surviving OSD serves.
 * @param mappings the output of one or more runs of `osdmaptool --test-map-pgs-dump`
 */
export function countUncovered(
  mappings: string,
  surviving: readonly number[],
): { readonly uncovered: number; readonly total: number } {
  const rows = [...mappings.matchAll(/^(\d+\.[0-9a-f]+)\t\[([\d,]*)\]/gm)];
  const covered = rows.filter(([, , osds = ""]) =>
    surviving.some((id) => osds.split(",").includes(String(id))),
  );
  const count = (some: typeof rows): number => new Set(some.map(([, pg]) => pg)).size;
  return { uncovered: count(rows) - count(covered), total: count(rows) };
}

/** The steps of a recovery that need a quorum. Empty once they are done. */
export function finishTakeover(
  { osdMap, filesystems }: CephSnapshot,
  { takeover }: StorageNodeSpec,
): CephCommand[] {
  if (takeover === undefined) return [];
  // A placement group waits for every OSD that may have newer writes, for as long as that OSD exists.
  const purges = osdMap.osds
    .filter(({ uuid }) => takeover.lostOsds.includes(uuid))
    .flatMap(({ osd, up }) => [
      ...(up === 1 ? [cephCommand("osd down", { ids: [String(osd)], definitely_dead: true })] : []),
      cephCommand("osd purge-actual", { id: osd, yes_i_really_mean_it: true }),
    ]);
  if (purges.length > 0 || !takeover.isRebuilt) return purges;
  const fs_name = CEPH_FILESYSTEM_NAME;
  const filesystem = filesystemOf(filesystems);
  // With `recover`, the MDS reads the existing metadata instead of writing an empty root.
  if (filesystem === undefined)
    return [
      cephCommand("fs new", {
        fs_name,
        metadata: METADATA_POOL,
        data: DATA_POOL,
        force: true,
        recover: true,
      }),
    ];
  return filesystem.flags_state?.joinable === false
    ? [cephCommand("fs set", { fs_name, var: "joinable", val: "true" })]
    : [];
}
