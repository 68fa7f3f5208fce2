import type { Hash } from "../entry.ts";
import type { Manifest } from "../manifest.ts";
import type { Position } from "../position.ts";
import type { StoredPromise } from "./stored-promise.ts";
import type { Inventory } from "./inventory.ts";

/**
 * A node's storage for snapshots. Calls must not overlap. Data written by `promise` and `commit` survives a power cut once they
 * return. Other writes need not.
 */
export interface Store {
  /** The store's contents when it was opened. */
  readonly inventory: Inventory;
  promise(promise: StoredPromise): Promise<void>;
  /** Returns whether the block was written or found at opening, and has not been discarded since. */
  has(hash: Hash): boolean;
  put(hash: Hash, bytes: Uint8Array): Promise<void>;
  /** Makes a snapshot durable. Throws if any of its blocks is missing. */
  commit(manifest: Manifest): Promise<void>;
  /** Returns a block, or undefined if it is missing or does not match its hash. */
  read(hash: Hash): Promise<Uint8Array | undefined>;
  discard(positions: readonly Position[], hashes: readonly Hash[]): Promise<void>;
}

/** A store operation failed, for example because the disk is full or a block is missing. */
export class StoreError extends Error {
  override readonly name = "StoreError";
}
