import type { SlurmLease } from "@cluster-os/api";
import type { Trigger } from "@cluster-os/reconcile";
import type { Nomination, ReplicationStatus } from "@cluster-os/replication";

/** The local replica of slurmctld's state. */
export type StateObserved =
  /** It accepts no connections. It may have data on disk. */
  | { readonly kind: "closed"; readonly hasData: boolean; readonly trouble?: string }
  | {
      readonly kind: "open";
      readonly status: ReplicationStatus;
      /** The replica set that was last requested. */
      readonly desiredReplicas: readonly string[];
    };

export type StateAction =
  | { readonly kind: "open" }
  /** Change the replica set to this one, one node at a time. */
  | { readonly kind: "set-replicas"; readonly replicas: readonly string[] };

/** The driver of the replica. Only `save` waits for other nodes; the results of the other methods show in `observe`. */
export interface SlurmState extends AsyncDisposable {
  observe(): StateObserved;
  /** Fires when the result of `observe` changes, except for the mere extension of `heldUntil`. */
  readonly changed: Trigger;
  /** Starts to accept connections on this node's mesh address. */
  open(self: { readonly name: string; readonly address: string }): Promise<void>;
  /** Starts a takeover: gets a majority's promise, fetches the newest snapshot, and restores it to slurmctld's directory. */
  lead(nomination: Nomination): void;
  setReplicas(replicas: readonly string[]): void;
  /** Resolves when the content of slurmctld's directory is on the disks of a majority. */
  save(signal: AbortSignal): Promise<void>;
  /** Releases the replicas from their promise after slurmctld has exited. Call `lead` again before it restarts. */
  release(): void;
}

/**
 * Plans the changes to the local replica. An existing replica is opened even if the Lease no longer names this node, because a
 * takeover needs a majority of the set in the newest snapshot, which may be older. No data is ever removed.
 */
export function planState(
  state: StateObserved,
  lease: SlurmLease | undefined,
  self: string,
): StateAction | undefined {
  if (state.kind === "closed") {
    const isNamed = lease?.replicas.includes(self) === true;
    return isNamed || state.hasData ? { kind: "open" } : undefined;
  }
  // Only the holder changes the set, and never to one that excludes itself.
  if (lease?.holder !== self || !lease.replicas.includes(self)) return undefined;
  if (state.desiredReplicas.join() === lease.replicas.join()) return undefined;
  return { kind: "set-replicas", replicas: lease.replicas };
}

/** The local replica's role in the epoch whose Lease this node holds. */
export type ReplicaRole =
  /** The replica is not open yet. */
  | "closed"
  /** It has promised a later epoch to another node, so this Lease is outdated. */
  | "outvoted"
  /** The takeover has not started. */
  | "follows"
  /** It led this epoch before node-agent restarted, so the directory is still current. */
  | "led"
  | "takes-over"
  /** The directory is restored, and a majority has acknowledged it. */
  | "leads";

export function replicaRoleIn(epoch: number, state: StateObserved): ReplicaRole {
  if (state.kind === "closed") return "closed";
  const { role, report } = state.status;
  if (report.promised > epoch) return "outvoted";
  if (role.kind !== "follower" && role.epoch === epoch)
    return role.kind === "leader" ? "leads" : "takes-over";
  // An epoch's only leader is the Lease's holder, so no other node has written this snapshot.
  return report.position?.epoch === epoch ? "led" : "follows";
}

/** The part of the replica's state that decides the next step of a takeover or a release. */
export function phaseOf(state: StateObserved): unknown {
  if (state.kind === "closed") return undefined;
  const { role, report, heldUntil, isReleased } = state.status;
  const epoch = role.kind === "follower" ? undefined : role.epoch;
  return [role.kind, epoch, report.promised, report.position?.epoch, heldUntil !== undefined, isReleased];
}

/** How much of the newest snapshot has yet to be fetched and restored; undefined outside a takeover. */
export function workLeft(state: StateObserved): number | undefined {
  const role = state.kind === "open" ? state.status.role : undefined;
  return role?.kind === "candidate" ? role.left : undefined;
}

/** The terms under which the holder of a Lease takes over. */
export function nominationOf({ epoch, replicas, mayFound, isRecovery }: SlurmLease): Nomination {
  return { epoch, replicas, mayFound, ...(isRecovery && { isRecovery }) };
}

/** The messages of the replica's current problems. */
export function stateProblems(state: StateObserved, lease: SlurmLease | undefined): readonly string[] {
  const problem = problemOf(state, lease);
  return problem === undefined ? [] : [`the controller's saved state: ${problem}`];
}

function problemOf(state: StateObserved, lease: SlurmLease | undefined): string | undefined {
  if (state.kind === "closed") return state.trouble;
  const { role, report, trouble } = state.status;
  if (lease !== undefined && report.promised > lease.epoch)
    return `another node leads controller epoch ${report.promised}, but this node was chosen for epoch ${lease.epoch}`;
  if (lease !== undefined && role.kind === "candidate") return `waiting for ${role.waitingFor}`;
  return trouble;
}
