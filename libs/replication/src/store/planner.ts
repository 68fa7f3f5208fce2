import type { Hash } from "../entry.ts";
import { blocksOf, type Manifest } from "../manifest.ts";
import type { Position } from "../position.ts";
import type { StoredPromise } from "./stored-promise.ts";
import type { Inventory } from "./inventory.ts";
import {
  commitSteps,
  discardSteps,
  MANIFESTS_DIRECTORY,
  promiseSteps,
  putSteps,
  type DiskStep,
} from "./layout.ts";

/** Plans a store's disk steps, and tracks the blocks that are written but not yet durable. */
export class StorePlanner {
  readonly #fresh: Set<Hash>;

  constructor(inventory: Inventory) {
    const durable = new Set(inventory.snapshots.flatMap((manifest) => [...blocksOf(manifest).keys()]));
    // After a process crash, blocks that no snapshot uses may exist only in the page cache.
    this.#fresh = new Set(inventory.blocks.filter((hash) => !durable.has(hash)));
  }

  /** Returns the steps to run before the store is read, because a visible directory entry may not be durable yet. */
  static openingSteps(): readonly DiskStep[] {
    return [
      { kind: "sync-folder", path: MANIFESTS_DIRECTORY },
      { kind: "sync-folder", path: "." },
    ];
  }

  promise(promise: StoredPromise): readonly DiskStep[] {
    return promiseSteps(promise);
  }

  put(hash: Hash, bytes: Uint8Array): readonly DiskStep[] {
    this.#fresh.add(hash);
    return putSteps(hash, bytes);
  }

  /** Plans a commit. Call `committed` once all steps have succeeded. */
  commit(manifest: Manifest): readonly DiskStep[] {
    return commitSteps(manifest, [...this.#fresh]);
  }

  committed(): void {
    this.#fresh.clear();
  }

  discard(positions: readonly Position[], hashes: readonly Hash[]): readonly DiskStep[] {
    this.forget(hashes);
    return discardSteps(positions, hashes);
  }

  /** Stops tracking blocks that failed to be written, were removed or are damaged. */
  forget(hashes: readonly Hash[]): void {
    for (const hash of hashes) this.#fresh.delete(hash);
  }
}
