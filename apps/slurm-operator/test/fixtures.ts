import type { SlurmClusterSpec, SlurmLease, SlurmNodeStatus } from "@cluster-os/api";
import type { NodeInfo } from "../src/plan/node-info.ts";

export const NOW = Date.parse("2026-06-01T12:00:00Z");

/** Returns a node that by default is healthy and has key generation 1. */
export function nodeInfo(
  name: string,
  slurm: SlurmNodeStatus = {},
  change: Partial<NodeInfo> = {},
): NodeInfo {
  return {
    name,
    address: undefined,
    labels: {},
    isReady: true,
    since: 0,
    isCordoned: false,
    isGone: false,
    isExcluded: false,
    slurm: { keyGenerations: { current: 1 }, ...slurm },
    ...change,
  };
}

/** Returns the SLURM status of a node that has a state replica. */
export function replicaStatus(epoch: number, sequence: number, running = false): SlurmNodeStatus {
  const replicated = running ? { replicatedSequence: sequence } : {};
  return { controller: { epoch, running, replica: { epoch, sequence }, ...replicated } };
}

/** Like `replicaStatus`, but includes the replica set that the replica reports. */
export function replicaStatusIn(
  members: readonly string[],
  epoch: number,
  sequence: number,
): SlurmNodeStatus {
  return { controller: { epoch, running: false, replica: { epoch, sequence }, members: [...members] } };
}

export const POLICY: SlurmClusterSpec["controller"] = { preference: [], replicas: 3, leaseSeconds: 8 };

export function lease(change: Partial<SlurmLease> = {}): SlurmLease {
  return {
    epoch: 4,
    holder: "n-a",
    leaseSeconds: 8,
    replicas: ["n-a", "n-b", "n-c"],
    mayFound: false,
    isReleaseWanted: false,
    ...change,
  };
}
