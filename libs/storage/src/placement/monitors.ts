/** Which nodes run a monitor, and with it a manager and a metadata server. */
import type { StorageClusterReport, StorageMember, StoragePeer } from "@cluster-os/api";
import { byPreference } from "./node.ts";
import { osdOf, type Observations } from "./observations.ts";
import { isStoring, type PlacementState } from "./state.ts";

const MONITORS = 3;

/** One monitor, and three from three storage nodes on. A working monitor never moves to a better node. */
export function planMonitors(
  state: PlacementState,
  members: readonly StorageMember[],
  cluster: StorageClusterReport,
  seen: Observations,
): Pick<PlacementState, "monitors" | "formerMonitors"> {
  const monitors = chooseMonitors(state.monitors, members, cluster, seen);
  const isSettled = monitors.every(({ name }) => cluster.quorum.includes(name));
  const formerMonitors = [...state.formerMonitors, ...state.monitors.map(({ name }) => name)].filter(
    (name) => !has(monitors, name) && (cluster.quorum.includes(name) || !isSettled),
  );
  return { monitors, formerMonitors };
}

function chooseMonitors(
  current: readonly StoragePeer[],
  members: readonly StorageMember[],
  cluster: StorageClusterReport,
  seen: Observations,
): StoragePeer[] {
  const storing = members.filter(isStoring);
  const kept = current.filter(({ name }) => has(storing, name) && !seen.hasLasted("monitor-down", name));
  // A running OSD proves that Ceph works on the node, before the quorum depends on it.
  const proven = storing.filter((member) => !has(current, member.name) && osdOf(cluster, member)?.up);
  const spares = proven
    .flatMap(({ name }) => seen.node(name) ?? [])
    .filter(({ isUp, isSelected, isDrained }) => isUp && isSelected && !isDrained)
    .toSorted(byPreference)
    .flatMap(({ name }) => proven.filter((member) => member.name === name))
    .map(({ name, address }) => ({ name, address }));
  const chosen = [...kept, ...spares];
  if (storing.length >= MONITORS && chosen.length >= MONITORS) return chosen.slice(0, MONITORS);
  if (storing.length >= MONITORS && current.length > 1) {
    // A replacement is still starting, or there is none. Nothing is gained by shrinking the quorum.
    const mayReturn = members.filter(({ clientKey }) => clientKey !== undefined);
    const rest = current.filter(({ name }) => !has(kept, name) && has(mayReturn, name));
    const padded = [...chosen, ...rest].slice(0, MONITORS);
    const isUnchanged =
      padded.length === 0 || padded.filter(({ name }) => has(current, name)).length === current.length;
    return isUnchanged ? [...current] : padded;
  }
  // A cluster that shrinks to two nodes keeps Ceph's maps on both.
  if (current.length > 1 && chosen.length > 1) return chosen;
  const single = kept.find(({ name }) => cluster.quorum.includes(name)) ?? spares[0];
  return single ? [single] : [...current];
}

function has(items: readonly { readonly name: string }[], name: string): boolean {
  return items.some((item) => item.name === name);
}
