import type { Hash } from "./entry.ts";
import { blocksOf, positionOf, type Manifest, type ReplicaId } from "./manifest.ts";
import type { ReplicaReport } from "./replica-report.ts";
import { comparePositions, reaches, type Position } from "./position.ts";
import type { ReplicationEffect } from "./protocol.ts";
import type { StoredPromise } from "./store/stored-promise.ts";
import type { ReplicationRules } from "./rules.ts";
import type { Inventory } from "./store/inventory.ts";

/** The core's view of this node's on-disk store: its promise, intact snapshots and blocks. */
export class LocalStore {
  readonly #rules: ReplicationRules;
  #promise: StoredPromise | undefined;
  /** Oldest first. */
  #snapshots: readonly Manifest[];
  #lost: Position | undefined;
  readonly #blocks: Set<Hash>;
  #committing: Manifest | undefined;
  /** The number of scans in progress. Garbage collection waits for them, because they reuse blocks in the store. */
  #activeScans = 0;

  constructor(inventory: Inventory, rules: ReplicationRules) {
    const { promise, snapshots, lost, blocks } = inventory;
    this.#rules = rules;
    this.#snapshots = snapshots;
    this.#lost = lost;
    this.#blocks = new Set(blocks);
    this.#promise = promise;
    // A stored snapshot implies that its epoch was followed, so it counts as a promise too.
    const last = snapshots.at(-1);
    if (last && last.epoch > this.promised) this.#promise = { epoch: last.epoch, leader: last.leader };
  }

  /** The highest promised epoch, or 0 if there is none. */
  get promised(): number {
    return this.#promise?.epoch ?? 0;
  }

  get leader(): ReplicaId | undefined {
    return this.#promise?.leader;
  }

  get newest(): Manifest | undefined {
    return this.#snapshots.at(-1);
  }

  get lost(): Position | undefined {
    return this.#lost;
  }

  get committing(): Manifest | undefined {
    return this.#committing;
  }

  report(self: ReplicaId): ReplicaReport {
    const { newest } = this;
    return {
      replica: self,
      promised: this.promised,
      ...(newest ? { position: positionOf(newest), replicas: newest.replicas } : {}),
      ...(this.#lost ? { lost: this.#lost } : {}),
    };
  }

  /** Returns the base snapshot of a difference, if it is stored. */
  baseOf(base: Position): Manifest | undefined {
    return this.#rules.baseOf(this.#snapshots, base);
  }

  /** Records a promise, which applies immediately, and returns the effect that persists it. */
  promise(promise: StoredPromise): ReplicationEffect {
    this.#promise = promise;
    return { kind: "promise", promise };
  }

  missing(manifest: Manifest): readonly Hash[] {
    return [...blocksOf(manifest).keys()].filter((hash) => !this.#blocks.has(hash));
  }

  has(hash: Hash): boolean {
    return this.#blocks.has(hash);
  }

  put(hash: Hash, bytes: Uint8Array): ReplicationEffect {
    this.#blocks.add(hash);
    return { kind: "put", hash, bytes };
  }

  startScan(): void {
    this.#activeScans += 1;
  }

  /** Records that a scan has completed and has added these blocks to the store. */
  finishScan(hashes: Iterable<Hash>): void {
    this.#activeScans -= 1;
    for (const hash of hashes) this.#blocks.add(hash);
  }

  commit(manifest: Manifest): ReplicationEffect {
    this.#committing = manifest;
    return { kind: "commit", manifest };
  }

  /** Records a completed commit. Returns its manifest, or undefined if that commit was not in progress. */
  committed(position: Position): Manifest | undefined {
    const manifest = this.#committing;
    if (!manifest || comparePositions(manifest, position) !== 0) return undefined;
    this.#committing = undefined;
    this.#snapshots = [...this.#snapshots, manifest].sort(comparePositions);
    if (reaches(positionOf(manifest), this.#lost)) this.#lost = undefined;
    return manifest;
  }

  commitFailed(): void {
    this.#committing = undefined;
  }

  /** Records damaged blocks, and drops the snapshots that contain them. */
  damage(hashes: readonly Hash[]): void {
    for (const hash of hashes) this.#blocks.delete(hash);
    const isIntact = (manifest: Manifest): boolean => this.missing(manifest).length === 0;
    const broken = this.#snapshots.filter((manifest) => !isIntact(manifest)).at(-1);
    this.#snapshots = this.#snapshots.filter(isIntact);
    const before = this.newest;
    if (broken && !reaches(before && positionOf(before), broken) && !reaches(this.#lost, broken)) {
      this.#lost = positionOf(broken);
    }
  }

  /** Discards old snapshots, and the blocks that neither the retained snapshots nor `needed` use. */
  collectGarbage(needed: readonly Manifest[]): readonly ReplicationEffect[] {
    const retained = this.#snapshots.slice(-1 - this.#rules.keptBefore);
    const positions = this.#snapshots.slice(0, -1 - this.#rules.keptBefore).map(positionOf);
    if (positions.length === 0 || this.#activeScans > 0) return [];
    const used = new Set([...retained, ...needed].flatMap((manifest) => [...blocksOf(manifest).keys()]));
    const hashes = [...this.#blocks].filter((hash) => !used.has(hash));
    for (const hash of hashes) this.#blocks.delete(hash);
    this.#snapshots = retained;
    return [{ kind: "discard", positions, hashes }];
  }
}
