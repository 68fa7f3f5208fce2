/** What every node does when its desired state names a new recovery: the survivor at once, and lost nodes when they return. */
import { rename } from "node:fs/promises";
import { pathExists, readTextIfExists, writeFileAtomic } from "@cluster-os/std/drivers";
import type { OsdRecord } from "@cluster-os/storage";
import { archiveStore } from "../ceph/monitor-store.ts";
import { runLocal, type CephNode } from "../ceph/node.ts";
import { readOsdRecord } from "../ceph/osd-store.ts";
import { mountedMarker } from "../mount/reconciler.ts";
import { draftPath } from "./prepare.ts";

export interface TakeoverActions {
  stopMonitor(): Promise<void>;
  abortMounts(): Promise<void>;
}

/** Archives a store from before the recovery, which could form a second quorum, and installs the survivor's new one. */
export async function followTakeover(node: CephNode, actions: TakeoverActions): Promise<void> {
  const { layout } = node;
  const { takeover } = node.desired();
  if (takeover === undefined) return;
  const marker = `${layout.cluster}/takeover`;
  if (Number((await readTextIfExists(marker)) ?? 0) < takeover.id) {
    await actions.stopMonitor();
    if (await pathExists(layout.data("mon"))) await archiveStore(node, `before-recovery-${takeover.id}`);
    const isCutOff = takeover.isRebuilt || (await readLostOsd(node)) !== undefined;
    if (isCutOff && (await pathExists(mountedMarker(layout.cluster, "shared")))) await actions.abortMounts();
    await writeFileAtomic(marker, String(takeover.id), { mode: 0o600 });
  }
  const draft = draftPath(node, takeover.id);
  if (!(await pathExists(draft))) return;
  await rename(draft, layout.data("mon"));
  await runLocal(node, "sync", layout.cluster);
}

/** This node's OSD, if a recovery gave it up. It may hold newer files, so it neither runs nor is erased. */
export async function readLostOsd(node: CephNode): Promise<OsdRecord | undefined> {
  const { takeover } = node.desired();
  const record = takeover && (await readOsdRecord(node.layout));
  return record?.phase === "Ready" && takeover?.lostOsds.includes(record.uuid) ? record : undefined;
}
