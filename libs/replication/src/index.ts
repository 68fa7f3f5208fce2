/**
 * Replicates a directory across nodes as snapshots, numbered by epoch and sequence. A snapshot is acknowledged once a majority
 * has it on disk. This core does no I/O. It determines which snapshot is the newest, and leaves the choice of a leader to the
 * caller.
 */
export { defaultReplicationConfig, type ReplicationConfig } from "./config.ts";
export {
  BLOCK_BYTES,
  hashOf,
  isSafePath,
  ManifestError,
  sameEntries,
  sortEntries,
  type Entry,
  type Hash,
} from "./entry.ts";
export {
  blocksOf,
  decodeManifest,
  encodeManifest,
  positionOf,
  type Manifest,
  type ReplicaId,
} from "./manifest.ts";
export { decodeMessage, encodeMessage, MessageError, type Message } from "./message.ts";
export { applyDifference, encodeDifference } from "./difference.ts";
export { newest, type Choice } from "./newest.ts";
export type { ReplicaReport } from "./replica-report.ts";
export { comparePositions, reaches, showPosition, type Position } from "./position.ts";
export type {
  Nomination,
  ReplicationEffect,
  ReplicationInput,
  ReplicationOptions,
  ReplicationRole,
  ReplicationStatus,
} from "./protocol.ts";
export type { StoredPromise } from "./store/stored-promise.ts";
export {
  isReplicatedPath,
  mayVanish,
  plainReadingOrder,
  planReading,
  slurmReadingOrder,
  type ReadingOrder,
  type ReadStep,
} from "./reading-order.ts";
export { nextReplicas, type SetChange } from "./replica-set.ts";
export { Replication } from "./replication.ts";
export { SOUND_RULES, type ReplicationRules } from "./rules.ts";
export { EMPTY_INVENTORY, takeInventory, type Inventory, type StoreContents } from "./store/inventory.ts";
export { PromiseError } from "./store/stored-promise.ts";
export {
  BLOCKS_DIRECTORY,
  blockPath,
  createStoreSteps,
  MANIFESTS_DIRECTORY,
  PROMISE_FILE,
  type DiskStep,
} from "./store/layout.ts";
export { StorePlanner } from "./store/planner.ts";
export { MemoryStore } from "./store/memory.ts";
export { StoreError, type Store } from "./store/store.ts";
export { MemoryNetwork, type MessageListener, type Transport } from "./transport.ts";
export * from "./deprecated.ts";
