import { equalBytes, type Instant } from "@cluster-os/std";
import { hashOf, type Hash } from "./entry.ts";
import type { Manifest, ReplicaId } from "./manifest.ts";
import { countsFor, type ReplicaReport } from "./replica-report.ts";
import { comparePositions, type Position } from "./position.ts";
import { nextReplicas, type SetChange } from "./replica-set.ts";

/**
 * The decisions that the safety properties depend on: no acknowledged data is lost, and no two nodes lead at once. Production
 * uses {@link SOUND_RULES}. The simulator breaks one rule at a time to show that the violation is detected.
 */
export interface ReplicationRules {
  /** Returns the smallest majority of a set of this size. */
  readonly majority: (size: number) => number;
  /** Orders positions from older to newer. */
  readonly compare: (left: Position, right: Position) => number;
  /** Returns whether a report counts towards a majority for the chosen position. */
  readonly counts: (report: ReplicaReport, chosen: Position | undefined) => boolean;
  /** Returns whether a replica that has promised `promised` rejects a leader of `epoch`. */
  readonly isRefused: (epoch: number, promised: number) => boolean;
  /** Returns whether a replica that has promised `promised` may acknowledge a committed snapshot of `epoch`. */
  readonly mayAcknowledge: (epoch: number, promised: number) => boolean;
  /** Whether a snapshot is acknowledged as soon as its blocks have arrived, before its manifest is on disk. */
  readonly acknowledgesEarly: boolean;
  /** Returns whether a block matches its hash. */
  readonly isSound: (hash: Hash, bytes: Uint8Array) => boolean;
  /** Selects the stored snapshot to which a difference applies. */
  readonly baseOf: (snapshots: readonly Manifest[], base: Position) => Manifest | undefined;
  /** Returns whether the checksum of a manifest rebuilt from a difference matches the leader's checksum. */
  readonly isRebuilt: (rebuilt: Uint8Array, expected: Uint8Array) => boolean;
  /** Returns the next replica set on the way to the desired one, or undefined for no change. */
  readonly nextReplicas: (change: SetChange) => readonly ReplicaId[] | undefined;
  /** How many snapshots a node retains besides the newest. */
  readonly keptBefore: number;
  /** Whether a new leader fetches the newest snapshot of the majority, instead of starting from its own. */
  readonly fetchesNewest: boolean;
  /** Returns the start of a hold, from the times of the request and the response by the leader's clock. */
  readonly heldFrom: (requestedAt: Instant, respondedAt: Instant) => Instant;
  /** Returns how long a restarted node honors a hold for its last leader, given the `holdMs` that it may have granted. */
  readonly quietMs: (holdMs: number) => number;
}

export const SOUND_RULES: ReplicationRules = {
  majority: (size) => Math.floor(size / 2) + 1,
  compare: comparePositions,
  counts: countsFor,
  isRefused: (epoch, promised) => epoch < promised,
  mayAcknowledge: (epoch, promised) => epoch >= promised,
  acknowledgesEarly: false,
  isSound: (hash, bytes) => hashOf(bytes) === hash,
  baseOf: (snapshots, base) => snapshots.find((snapshot) => comparePositions(snapshot, base) === 0),
  isRebuilt: equalBytes,
  nextReplicas,
  keptBefore: 1,
  fetchesNewest: true,
  heldFrom: (requestedAt) => requestedAt,
  quietMs: (holdMs) => holdMs,
};
