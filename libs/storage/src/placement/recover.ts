/** After an etcd restore the operator's state is missing or old. The monitors' local files have the current one. */
import type { StorageRecovery } from "@cluster-os/api";
import { canMount, type StorageNode } from "./node.ts";
import type { Observations } from "./observations.ts";
import type { Decision } from "./placement.ts";
import type { PlacementState } from "./state.ts";

/** Adopts the file system `fsid` if one of its monitors has responded. */
export function recoverLostState(seen: Observations, fsid: string): Decision | "other-cluster" | undefined {
  const responses = responsesFor(seen, fsid);
  // Monitors are bound to their addresses. A node that has a new one came from another cluster, by a merge.
  const [usable] = responses.filter(
    ({ node, recovery }) => !recovery.desired || recovery.desired.node.address === node.address,
  );
  if (!usable) return responses.length > 0 ? "other-cluster" : undefined;
  return adopt(seen, usable.node, usable.recovery);
}

/** Adopts a newer revision of the same file system, from a node that proves with the monitors' key that it is one. */
export function recoverNewerState(state: PlacementState, seen: Observations): Decision | undefined {
  const newer = responsesFor(seen, state.fsid).find(
    ({ recovery }) =>
      recovery.monitorKey === state.monitorKey &&
      recovery.desired?.takeover?.id === state.takeover?.id &&
      revisionOf(recovery) > state.revision,
  );
  return newer?.recovery.desired?.members && adopt(seen, newer.node, newer.recovery);
}

/** The nodes that have stored a later revision than the operator knows. */
export function nodesAhead(state: PlacementState, nodes: readonly StorageNode[]): readonly StorageNode[] {
  return nodes.filter(
    ({ storage }) =>
      storage?.desired?.fsid === state.fsid &&
      storage.desired.takeover === state.takeover?.id &&
      storage.desired.revision > state.revision,
  );
}

function responsesFor(
  seen: Observations,
  fsid: string,
): readonly { node: StorageNode; recovery: StorageRecovery }[] {
  return seen.nodes
    .flatMap((node) => {
      const recovery = seen.recoveries.get(node.name);
      return recovery?.fsid === fsid && node.storage?.fsid === fsid ? [{ node, recovery }] : [];
    })
    .toSorted((left, right) => revisionOf(right.recovery) - revisionOf(left.recovery));
}

function revisionOf(recovery: StorageRecovery): number {
  return recovery.desired?.revision ?? 0;
}

function adopt(seen: Observations, node: StorageNode, recovery: StorageRecovery): Decision | undefined {
  const { fsid, monitorKey, desired } = recovery;
  // With the key alone, the monitors are those that nodes report. Ceph's first report then adds the OSDs.
  const reported = seen.nodes
    .filter(({ storage }) => storage?.fsid === fsid && storage.monitor !== undefined)
    .filter(canMount)
    .map(({ name, address }) => ({ name, address }));
  const monitors = desired?.monitors ?? reported;
  if (monitors.length === 0) return undefined;
  const informed = seen.nodes.filter(({ storage }) => storage?.desired?.fsid === fsid);
  // A monitor that still has the members' keys is about to respond.
  if (!desired && informed.some(({ isUp, storage }) => isUp && storage?.monitor !== undefined))
    return undefined;
  const nextRevision = Math.max(0, ...informed.map(({ storage }) => storage?.desired?.revision ?? 0)) + 1;
  const state: PlacementState = {
    version: 1,
    fsid,
    revision: desired ? revisionOf(recovery) : nextRevision,
    ...(desired?.takeover && { takeover: desired.takeover }),
    monitorKey,
    monitors,
    formerMonitors: monitors.some(({ name }) => name === node.name) ? [] : [node.name],
    members: desired?.members ?? [],
  };
  const note = `adopted the file system ${fsid} with the keys and members that ${node.name} has stored`;
  return { state, events: [{ type: "Normal", reason: "Adopted", note }] };
}
