import type { Instant } from "@cluster-os/std";
import { send, type Context } from "./context.ts";
import { hashOf, type Hash } from "./entry.ts";
import { blocksOf, positionOf, type Manifest, type ReplicaId } from "./manifest.ts";
import { comparePositions, reaches, type Position } from "./position.ts";

interface Target {
  readonly manifest: Manifest;
  /** The replicas to request blocks from, in rotation. */
  readonly sources: readonly ReplicaId[];
  /** The epoch that the requests carry. */
  readonly epoch: number;
}

/**
 * Fetches snapshots into the local store, one at a time: requests the missing blocks, verifies each by its hash, and commits the
 * manifest when none is missing. A newer snapshot does not interrupt a fetch unless blocks stop arriving. Otherwise a directory
 * that changes constantly would never be replicated completely.
 */
export class Collector {
  readonly #context: Context;
  #target: Target | undefined;
  /** A newer snapshot to fetch afterwards. */
  #next: Target | undefined;
  /** The target's missing blocks and their sizes. When empty, it is recomputed from the store, in case blocks were damaged. */
  #missing = new Map<Hash, number>();
  /** Blocks that were requested and have not arrived. */
  readonly #requested = new Set<Hash>();
  #sourceIndex = 0;
  #requestAt: Instant = Infinity;
  #commitAt: Instant = Infinity;

  constructor(context: Context) {
    this.#context = context;
  }

  get wakeAt(): Instant {
    return Math.min(this.#requestAt, this.#commitAt);
  }

  /** The number of blocks still missing. */
  get left(): number {
    return this.#missing.size;
  }

  /** Snapshots whose blocks must not be garbage-collected. */
  get targets(): readonly Manifest[] {
    return [this.#target, this.#next].flatMap((target) => (target ? [target.manifest] : []));
  }

  /** Returns whether this snapshot is being fetched or is queued. */
  isCollecting(position: Position): boolean {
    return this.targets.some((manifest) => comparePositions(manifest, position) === 0);
  }

  collect(target: Target, now: Instant): void {
    const current = this.#target;
    if (current && comparePositions(current.manifest, target.manifest) === 0) return;
    if (!current) return this.#start(target, now);
    if (current.epoch < target.epoch && !this.#context.localStore.committing) return this.#start(target, now);
    if (!this.#next || comparePositions(this.#next.manifest, target.manifest) < 0) this.#next = target;
  }

  /** Drops the current and the queued snapshot. A disk operation in progress still completes. */
  stop(): void {
    this.#target = undefined;
    this.#next = undefined;
    this.#missing.clear();
    this.#requested.clear();
    this.#requestAt = Infinity;
    this.#commitAt = Infinity;
  }

  receive(blocks: readonly Uint8Array[], now: Instant): void {
    if (!this.#target) return;
    const { localStore, rules, config } = this.#context;
    if (this.#missing.size === 0) return;
    for (const bytes of blocks) {
      const hash = this.#identify(bytes, this.#missing, rules.isSound);
      if (hash === undefined) continue;
      this.#missing.delete(hash);
      this.#requested.delete(hash);
      this.#requestAt = now + config.retryMs;
      this.#context.emit(localStore.put(hash, bytes));
    }
    if (this.#requested.size === 0) this.#advance(now);
  }

  /** Resumes after a commit has completed, whichever component requested it. */
  onDiskIdle(now: Instant): void {
    if (this.#requestAt === Infinity && this.#commitAt === Infinity) this.#advance(now);
  }

  commitFailed(now: Instant): void {
    if (this.#target) this.#commitAt = now + this.#context.config.diskRetryMs;
  }

  wake(now: Instant): void {
    if (now >= this.#commitAt) {
      this.#commitAt = Infinity;
      this.#advance(now);
    }
    if (now < this.#requestAt) return;
    // No blocks arrived in time. The source may have discarded the old snapshot.
    this.#sourceIndex += 1;
    const next = this.#next;
    if (next) this.#start(next, now);
    else {
      this.#requested.clear();
      this.#advance(now);
    }
  }

  #start(target: Target, now: Instant): void {
    this.#target = target;
    this.#next = undefined;
    this.#missing.clear();
    this.#requested.clear();
    this.#advance(now);
  }

  #advance(now: Instant): void {
    const target = this.#target;
    const { localStore } = this.#context;
    if (!target) return;
    this.#requestAt = Infinity;
    if (this.#missing.size === 0) this.#missing = this.#missingOf(target.manifest);
    if (this.#missing.size > 0) return this.#request(target, now);
    // Only one commit runs at a time. `onDiskIdle` resumes after it.
    if (localStore.committing) return;
    if (reaches(localStore.newest && positionOf(localStore.newest), target.manifest))
      return this.#finish(now);
    this.#context.emit(localStore.commit(target.manifest));
  }

  #missingOf(manifest: Manifest): Map<Hash, number> {
    const { localStore } = this.#context;
    return new Map([...blocksOf(manifest)].filter(([hash]) => !localStore.has(hash)));
  }

  /** Requests one batch of missing blocks. The next batch follows when this one has arrived. */
  #request({ sources, epoch }: Target, now: Instant): void {
    const { retryMs, blocksAtOnce, bytesAtOnce } = this.#context.config;
    this.#requestAt = now + retryMs;
    let bytes = 0;
    for (const [hash, size] of this.#missing) {
      if (this.#requested.size >= blocksAtOnce || bytes >= bytesAtOnce) break;
      this.#requested.add(hash);
      bytes += size;
    }
    const to = sources[this.#sourceIndex % sources.length];
    if (to !== undefined) send(this.#context, to, { kind: "want", epoch, hashes: [...this.#requested] });
  }

  #finish(now: Instant): void {
    const next = this.#next;
    this.stop();
    if (next) this.collect(next, now);
  }

  #identify(
    bytes: Uint8Array,
    wanted: ReadonlyMap<Hash, number>,
    isSound: (hash: Hash, bytes: Uint8Array) => boolean,
  ): Hash | undefined {
    const hash = hashOf(bytes);
    if (wanted.has(hash)) return hash;
    // The production rule never accepts a block here. The simulator's broken rule accepts any bytes as the first missing block.
    const [first] = wanted.keys();
    return first !== undefined && isSound(first, bytes) ? first : undefined;
  }
}
