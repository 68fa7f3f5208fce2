import type { Instant } from "@cluster-os/std";
import type { ReplicationConfig } from "./config.ts";
import type { Entry, Hash } from "./entry.ts";
import type { Manifest, ReplicaId } from "./manifest.ts";
import type { Message } from "./message.ts";
import type { ReplicaReport } from "./replica-report.ts";
import type { Position } from "./position.ts";
import type { ReplicationRules } from "./rules.ts";
import type { Inventory } from "./store/inventory.ts";
import type { StoredPromise } from "./store/stored-promise.ts";

export interface ReplicationOptions {
  readonly self: ReplicaId;
  /** The name of the replicated directory, such as "slurmctld". Every manifest contains it. */
  readonly name: string;
  /** The store's contents at startup. */
  readonly inventory: Inventory;
  readonly config?: Partial<ReplicationConfig>;
  /** For tests only, which break a rule to show that the violation is detected. */
  readonly rules?: Partial<ReplicationRules>;
  readonly now: Instant;
}

export interface Nomination {
  /** Must be higher than the epoch of any earlier leader, and assigned to no other node. */
  readonly epoch: number;
  /** The last known replica set. Used only while no snapshot exists, because a snapshot names its own set. */
  readonly replicas: readonly ReplicaId[];
  /**
   * Allows bootstrapping: if a majority of `replicas` reports no snapshot, the local directory becomes the first one. Set it only
   * once in a directory's lifetime. The nominating component must remember that there has been a leader.
   */
  readonly mayFound: boolean;
  /**
   * Set when an administrator has declared the majority permanently lost. This node contacts no other replica and continues as a
   * set of one, from its own snapshot or, without one, from the local directory. Data that only other replicas had is lost.
   */
  readonly isRecovery?: true;
}

export type ReplicationInput =
  /** The time has reached `wakeAt`. */
  | { readonly kind: "wake" }
  /** Requests leadership of an epoch. The result is `leading`, or `deposed` if a replica has promised a higher epoch. */
  | { readonly kind: "lead"; readonly nomination: Nomination }
  /**
   * The service has stopped and its state is replicated, so another node may lead immediately. Before the service restarts in
   * this epoch, `lead` must request new holds.
   */
  | { readonly kind: "release" }
  /** Steps down. Changes that have not been scanned are not replicated. */
  | { readonly kind: "follow" }
  /** Sets the desired replica set. The leader converges on it one node at a time. */
  | { readonly kind: "wish-replicas"; readonly replicas: readonly ReplicaId[] }
  | { readonly kind: "message"; readonly from: ReplicaId; readonly message: Message }
  /** Something in the directory may have changed. */
  | { readonly kind: "changed" }
  /** Result of `capture`: the scanned entries, whose blocks are in the store. */
  | { readonly kind: "captured"; readonly ticket: number; readonly entries: readonly Entry[] }
  | { readonly kind: "capture-failed"; readonly ticket: number; readonly reason: string }
  /** Result of `promise`: the promise is on disk. */
  | { readonly kind: "promised"; readonly epoch: number }
  /** Result of `commit`: the manifest and all its blocks are on disk. */
  | { readonly kind: "committed"; readonly position: Position }
  | { readonly kind: "commit-failed"; readonly position: Position; readonly reason: string }
  /** Result of `restore`. */
  | { readonly kind: "restored"; readonly position: Position }
  | { readonly kind: "restore-failed"; readonly position: Position; readonly reason: string }
  /** These blocks are missing or do not match their hashes. */
  | { readonly kind: "damaged"; readonly hashes: readonly Hash[] };

/** An action for the driver. Effects must be executed in the order returned, and disk effects one at a time. */
export type ReplicationEffect =
  | { readonly kind: "send"; readonly to: ReplicaId; readonly message: Message }
  /** Persist the promise to reject lower epochs and other leaders of this epoch. Respond with `promised`. */
  | { readonly kind: "promise"; readonly promise: StoredPromise }
  /** Write a block. It need not be durable before `commit`. */
  | { readonly kind: "put"; readonly hash: Hash; readonly bytes: Uint8Array }
  /** Make all written blocks durable, and then the manifest. Respond with `committed` or `commit-failed`. */
  | { readonly kind: "commit"; readonly manifest: Manifest }
  /** Remove manifests and blocks that are no longer needed. Best effort. */
  | { readonly kind: "discard"; readonly positions: readonly Position[]; readonly hashes: readonly Hash[] }
  /** Read these blocks and send them in `blocks` messages. Report unreadable ones with `damaged`. */
  | {
      readonly kind: "supply";
      readonly to: ReplicaId;
      readonly epoch: number;
      readonly hashes: readonly Hash[];
    }
  /** Scan the directory in its reading order and store its blocks. Respond with `captured` or `capture-failed`. */
  | { readonly kind: "capture"; readonly ticket: number }
  /** Replace the directory with the snapshot, atomically. Respond with `restored` or `restore-failed`. */
  | { readonly kind: "restore"; readonly manifest: Manifest }
  /** A majority has accepted this node as the leader. The service may start. */
  | { readonly kind: "leading"; readonly position: Position; readonly replicas: readonly ReplicaId[] }
  /** A majority has this snapshot on disk, so it survives any failure that a majority survives. */
  | { readonly kind: "acknowledged"; readonly position: Position; readonly replicas: readonly ReplicaId[] }
  /** This node has lost leadership, or cannot gain it under this nomination. The service must stop. */
  | { readonly kind: "deposed"; readonly epoch: number; readonly reason: string };

export type ReplicationRole =
  | { readonly kind: "follower" }
  /**
   * Nominated but not yet leading. `waitingFor` is a human-readable reason. During a fetch or restore, `left` is the number of
   * remaining blocks and files, so a decreasing value shows progress.
   */
  | {
      readonly kind: "candidate";
      readonly epoch: number;
      readonly waitingFor: string;
      readonly left?: number;
    }
  | { readonly kind: "leader"; readonly epoch: number };

/** A replica's status, for logs and status reporting. */
export interface ReplicationStatus {
  readonly role: ReplicationRole;
  readonly report: ReplicaReport;
  /** Leader only: the newest snapshot that a majority has stored. */
  readonly acknowledged?: Position;
  /**
   * Leader only: no other node can lead before this time, minus clock drift. Absent if no majority has granted a hold, or if
   * holds are disabled ({@link ReplicationConfig.holdMs}).
   */
  readonly heldUntil?: Instant;
  /** Leader only: set after a release, while no holds are requested. */
  readonly isReleased?: true;
  /** Set on a leader that keeps failing to take snapshots, so that the replicas miss its changes. `trouble` has the cause. */
  readonly isStalled?: true;
  /** Leader only: each follower's sequence in this epoch, or 0 if it has none. */
  readonly followers?: Readonly<Record<ReplicaId, number>>;
  /** The last unresolved error, such as a full disk or an unreadable directory. */
  readonly trouble?: string;
}
