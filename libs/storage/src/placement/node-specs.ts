import {
  storageBytes,
  storageCacheMib,
  type DaemonRestart,
  type SharedFilesystemSpec,
  type StorageNodeSpec,
} from "@cluster-os/api";
import { planCaches, type CacheBudget } from "../ceph/caches.ts";
import type { StorageNode } from "./node.ts";
import { actsAsMonitor, type PlacementState } from "./state.ts";

/** The desired state of every member that has a client key, monitors first. Only monitors see the keys of others. */
export function nodeSpecsOf(
  state: PlacementState,
  spec: SharedFilesystemSpec,
  servers: readonly string[] = [],
  slot?: DaemonRestart & { readonly node: string },
): readonly StorageNodeSpec[] {
  const { fsid, revision, founder, monitors, monitorKey, members } = state;
  const maxBytes = storageBytes(spec.maxSizePerNode ?? "");
  const size = { sharePercent: spec.sharePercent, ...(maxBytes !== undefined && { maxBytes }) };
  // The leading monitor runs the schedule, and any server may run a backup.
  const snapshotNodes = members
    .map(({ name }) => name)
    .filter((name) => actsAsMonitor(state, name) || servers.includes(name));
  const forMonitors = {
    monitorKey,
    members,
    snapshotNodes,
    ...(spec.snapshots && { snapshots: spec.snapshots }),
  };
  const specs = members.flatMap(
    ({ name, address, clientKey, osd, state: memberState }): StorageNodeSpec[] => {
      if (clientKey === undefined) return [];
      return [
        {
          version: 1,
          fsid,
          revision,
          ...(state.takeover && { takeover: state.takeover }),
          ...(spec.disabled && { disabled: true }),
          node: { name, address },
          monitors,
          ...(founder !== undefined && { founder }),
          clientKey,
          ...(osd && memberState === "active" && { osd: { ...osd, ...size } }),
          ...(actsAsMonitor(state, name) && forMonitors),
          ...(slot?.node === name && { restart: { unit: slot.unit, installed: slot.installed } }),
        },
      ];
    },
  );
  return specs.toSorted((left, right) => Number(!left.members) - Number(!right.members));
}

/** For a cluster whose nodes reserve {@link storageCacheMib}. A node that is not selected may not reserve it. */
export function withCaches(
  specs: readonly StorageNodeSpec[],
  nodes: readonly StorageNode[],
): readonly StorageNodeSpec[] {
  const budgetOf = (spec: StorageNodeSpec): CacheBudget => {
    const node = nodes.find(({ name }) => name === spec.node.name);
    const reservedMib = node?.isSelected ? storageCacheMib(node.memoryBytes / 2 ** 20) : 0;
    return { reservedMib, addedDisks: node?.storage?.disks?.length ?? 0 };
  };
  const storing = specs.filter(({ osd }) => osd).map(budgetOf);
  return specs.map((spec) =>
    spec.osd || spec.members ? { ...spec, caches: planCaches(budgetOf(spec), storing) } : spec,
  );
}

/** Whether a node replaces its stored desired state. `dataFsid` is that of the Ceph data on its disks. */
export function mayReplaceDesired(
  stored: StorageNodeSpec | undefined,
  next: StorageNodeSpec,
  dataFsid: string | undefined,
): boolean {
  // A restored snapshot brings back old Secrets.
  if (stored?.fsid === next.fsid) {
    const lead = (next.takeover?.id ?? 0) - (stored.takeover?.id ?? 0);
    return lead === 0 ? (next.revision ?? 0) >= (stored.revision ?? 0) : lead > 0;
  }
  // The operator may not have seen this node's data yet. It gives up the new file system once it has.
  return next.founder === undefined || dataFsid === undefined || dataFsid === next.fsid;
}
