/** Which nodes store data. Every step acts on a recent report from Ceph. */
import type { StorageClusterReport, StorageMember, StoragePeer } from "@cluster-os/api";
import type { Rng } from "@cluster-os/std";
import { dataFits, plannedCapacity, type SizedDisk } from "../ceph/capacity.ts";
import { generateCephKey, generateUuid } from "../keys/index.ts";
import { byPreference, canStore, isSmall } from "./node.ts";
import { osdOf, type Observations } from "./observations.ts";
import { canHoldFiles, sizedDisksOf } from "./room.ts";
import { isStoring } from "./state.ts";

export const REPLICAS = 3;
/** More OSDs would take memory from more nodes, and make it likelier that two are off at once. */
export const MAX_OSDS = 12;
/** WiFi nodes join when the files take this part of the wired nodes' capacity, and leave below half of that. */
const WIFI_LOAD = 0.7;

type Members = readonly StorageMember[];

interface Context {
  readonly seen: Observations;
  readonly cluster: StorageClusterReport;
  readonly fsid: string;
  readonly monitors: readonly StoragePeer[];
  readonly rng: Rng;
}

export function planOsds(members: Members, context: Context): Members {
  const steps = [adoptReported, finishRemovals, cancelRemovals, grow, startRemovals];
  return steps.reduce((current, step) => step(current, context), members);
}

/** An OSD that is newer than the operator's state already has its key on its node, so the new one is never used. */
function adoptReported(members: Members, { seen, cluster, rng }: Context): Members {
  return members.map((member) => {
    const added = [...(member.disks ?? []), ...(seen.node(member.name)?.storage?.disks ?? [])];
    const reported = cluster.osds.find(
      ({ node, uuid }) => node === member.name && !added.some((disk) => disk.uuid === uuid),
    );
    if (!reported || osdOf(cluster, member)) return member;
    return { ...member, osd: { uuid: reported.uuid, key: generateCephKey(rng) } };
  });
}

/** A member stays listed until Ceph has nothing left of it. One that still has a client key remains a client. */
function finishRemovals(members: Members, { cluster, monitors }: Context): Members {
  return members.flatMap((member): Members => {
    const { name, address, clientKey, state } = member;
    if (state === "active" || !cluster.removed.includes(name) || osdOf(cluster, member)) return [member];
    if (monitors.some((monitor) => monitor.name === name)) return [member];
    return clientKey === undefined ? [] : [{ name, address, clientKey, state: "active" }];
  });
}

/** A node that is back in time keeps its OSD. Once that is safe to destroy, the purge may be under way. */
function cancelRemovals(members: Members, context: Context): Members {
  const { seen, cluster, fsid } = context;
  return members.map((member) => {
    if (member.state !== "leaving" && member.state !== "dead") return member;
    const node = seen.node(member.name);
    const osd = osdOf(cluster, member);
    const isBack = node !== undefined && canStore(node, fsid) && osd?.up === true && !osd.safeToDestroy;
    return isBack && !isSpareOnWifi(member, members, context) ? { ...member, state: "active" } : member;
  });
}

/** Any node is taken at once to reach three replicas. Beyond that, only big nodes that have stayed up. A drained node may go off at any moment. */
function grow(members: Members, { seen, cluster, fsid, rng }: Context): Members {
  const storing = members.filter((member) => isStaying(member, seen) && !hasFailed(member, seen));
  const free = new Set(
    members.filter(({ state, osd }) => state === "active" && !osd).map(({ name }) => name),
  );
  const chosen = new Set<string>();
  for (const node of seen.nodes
    .filter((node) => free.has(node.name) && canStore(node, fsid) && !node.isDrained)
    .toSorted(byPreference)) {
    const isWorthAdding = storing.length < MAX_OSDS && !isSmall(node) && seen.hasLasted("up", node.name);
    if (storing.length >= REPLICAS && !isWorthAdding) continue;
    if (node.hasOnlyWifi && dataFits(cluster.usedBytes, wiredDisks(storing, seen), REPLICAS, WIFI_LOAD))
      continue;
    chosen.add(node.name);
    storing.push(...members.filter(({ name }) => name === node.name));
  }
  return members.map((member) =>
    chosen.has(member.name)
      ? { ...member, osd: { uuid: generateUuid(rng), key: generateCephKey(rng) } }
      : member,
  );
}

function startRemovals(members: Members, context: Context): Members {
  const { seen, cluster } = context;
  const staying = members.filter((member) => isStaying(member, seen));
  const successors = staying.filter((member) => osdOf(cluster, member)?.up);
  const running = successors.length;
  const dead = members.filter(({ state }) => state === "dead").length;
  const hasRoom = (): boolean => canHoldFiles(successors, seen.nodes, cluster);
  // Without three other OSDs there is nowhere to copy to, and a node that returns catches up fastest as it is.
  // When most are down, the cause is a shared one, such as a circuit.
  const canReplace = running >= REPLICAS && running * 2 >= staying.length + dead;
  const canRelease = running > 0 && running >= Math.min(REPLICAS, staying.length);
  return members.map((member) => {
    if (!isStoring(member)) return member;
    const node = seen.node(member.name);
    if (node?.membership === "left" && running > 0) return { ...member, state: "leaving" };
    if (node?.isSelected === false && canRelease && hasRoom()) return { ...member, state: "leaving" };
    const isSettledOnWifi = cluster.redundant && seen.hasLasted("up on WiFi", member.name);
    if (isSettledOnWifi && isSpareOnWifi(member, members, context)) return { ...member, state: "leaving" };
    return hasFailed(member, seen) && canReplace && hasRoom() ? { ...member, state: "dead" } : member;
  });
}

/** Every write waits for its slowest replica. A WiFi node stays if it was given a disk, or if most of the capacity would go. */
function isSpareOnWifi(
  { name, disks = [] }: StorageMember,
  members: Members,
  { seen, cluster }: Context,
): boolean {
  if (!seen.node(name)?.hasOnlyWifi || disks.length > 0) return false;
  const running = members.filter((member) => isStaying(member, seen) && osdOf(cluster, member)?.up);
  const wired = plannedCapacity(wiredDisks(running, seen), REPLICAS);
  return cluster.usedBytes < (wired * WIFI_LOAD) / 2 && wired * 2 >= cluster.capacityBytes;
}

function wiredDisks(members: Members, seen: Observations): readonly SizedDisk[] {
  return sizedDisksOf(members, seen.nodes).filter(({ host }) => !seen.node(host)?.hasOnlyWifi);
}

function isStaying(member: StorageMember, seen: Observations): boolean {
  const node = seen.node(member.name);
  return isStoring(member) && (!node || (node.isSelected && node.membership === "member"));
}

function hasFailed({ name }: StorageMember, seen: Observations): boolean {
  return seen.hasLasted("osd-down", name);
}
