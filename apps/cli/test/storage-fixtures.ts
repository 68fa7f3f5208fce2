import type { SharedFilesystemNode, SharedFilesystemObject, StorageNodeStatus } from "@cluster-os/api";
import { NAMES, NOW_MS } from "./support.ts";

const NOW = new Date(NOW_MS).toISOString();

export const MOUNTED: StorageNodeStatus = {
  fsid: "6f1c2a34-0000-4000-8000-000000000001",
  monitor: "InQuorum",
  mount: { state: "Mounted" },
  home: { state: "Shared" },
};

export const SLOW_DISK = { disk: "/dev/sdb (WD20, 2 TB, serial X1)", reason: "Slow" };

export function withSlowDisk(object: SharedFilesystemObject): SharedFilesystemObject {
  return { ...object, status: { ...object.status, diskProblems: [{ node: NAMES[1], ...SLOW_DISK }] } };
}

/** A healthy file system on `count` nodes, each changed by `node`. `flipped` lists the conditions that have the opposite status. */
export function filesystem(
  count: number,
  node: Partial<SharedFilesystemNode> = {},
  ...flipped: readonly string[]
): SharedFilesystemObject {
  const healthy = { Ready: true, Redundant: count > 1, NearFull: false, Healthy: true };
  return {
    apiVersion: "cluster-os.dev/v1alpha1",
    kind: "SharedFilesystem",
    metadata: { name: "default" },
    status: {
      capacity: "100Gi",
      used: "12Gi",
      replicas: count,
      observedAt: NOW,
      nodes: NAMES.slice(0, count).map((name) => ({
        ...{ name, monitor: true, stores: true, okToStop: count > 2, holdsLastCopy: count < 2 },
        ...node,
      })),
      conditions: Object.entries(healthy).map(([type, isTrue]) => ({
        type,
        status: isTrue === flipped.includes(type) ? "False" : "True",
        reason: "Observed",
        message: `details of ${type}`,
        lastTransitionTime: NOW,
      })),
    },
  };
}
