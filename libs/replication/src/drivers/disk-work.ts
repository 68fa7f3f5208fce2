import { describeError, type Clock, type Instant, type Logger } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Entry, Hash } from "../entry.ts";
import { blocksOf, type Manifest, type ReplicaId } from "../manifest.ts";
import { encodeMessage } from "../message.ts";
import type { ReplicationEffect, ReplicationInput } from "../protocol.ts";
import type { ReadingOrder } from "../reading-order.ts";
import type { Store } from "../store/store.ts";
import type { Transport } from "../transport.ts";
import { DirectoryReader } from "./read-directory.ts";
import { refillFiles, RestoreError, restoreDirectory, type Owner } from "./restore-directory.ts";
import { DirectoryWatch } from "./watch-directory.ts";

/** The effects that need disk I/O. */
export type DiskEffect = Exclude<
  ReplicationEffect,
  { kind: "send" | "leading" | "acknowledged" | "deposed" }
>;

export interface DiskWorkOptions {
  readonly name: string;
  readonly directory: string;
  readonly order: ReadingOrder;
  readonly store: Store;
  readonly transport: Transport;
  readonly logger: Logger;
  readonly owner?: Owner;
  readonly clock: Clock;
}

/** Approximate size limit of one `blocks` message. */
const BYTES_PER_MESSAGE = 2 * 1024 * 1024;
const PROMISE_RETRY_MS = 2_000;
/** Interval between full scans. It spans many of slurmctld's saves, which are five seconds apart. */
const FULL_SCAN_INTERVAL_MS = 60_000;

/** Executes disk effects sequentially, in the order in which the core emitted them, and feeds the results back to the core. */
export class DiskWork implements AsyncDisposable {
  readonly #options: DiskWorkOptions;
  readonly #report: (input: ReplicationInput) => void;
  #reader: DirectoryReader;
  readonly #watch: DirectoryWatch;
  #last: Promise<void> = Promise.resolve();
  readonly #closing = new AbortController();
  /** Blocks that could not be written, with the error. Reported when a snapshot that needs them is committed. */
  readonly #failedBlocks = new Map<Hash, string>();
  #written = 0;
  /** When the last full scan started. */
  #fullScanAt: Instant = -Infinity;
  /** The write-once files of the stored snapshot, until the directory is known to have their content. */
  #uncheckedFiles: readonly Entry[];

  constructor(options: DiskWorkOptions, report: (input: ReplicationInput) => void) {
    const { directory, order, store } = options;
    this.#options = options;
    this.#report = report;
    this.#reader = new DirectoryReader(directory, order, store);
    const { entries = [] } = store.inventory.snapshots.at(-1) ?? {};
    this.#uncheckedFiles = entries.filter(({ path }) => order.writtenOnce.test(path));
    this.#watch = new DirectoryWatch(directory, order, () => report({ kind: "changed" }));
  }

  /** The number of entries that the restore in progress has written, or 0 if there is no restore. */
  get written(): number {
    return this.#written;
  }

  /** Makes the next scan a full one. */
  requestFullScan(): void {
    this.#fullScanAt = -Infinity;
  }

  add(effect: DiskEffect): void {
    // Bypasses the queue: other replicas are waiting, a long scan may be running, and reading blocks conflicts with no other
    // work.
    if (effect.kind === "supply") {
      this.#supply(effect.to, effect.epoch, effect.hashes).catch((error: unknown) => {
        // The requester retries.
        this.#options.logger.warn("cannot send blocks to a replica", {
          to: effect.to,
          error: describeError(error),
        });
      });
      return;
    }
    this.#last = this.#last.then(async () => {
      if (this.#closing.signal.aborted) return;
      const input = await this.#execute(effect);
      if (input && !this.#closing.signal.aborted) this.#report(input);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort(new Error("the replica is closed"));
    await this.#last;
    this.#watch[Symbol.dispose]();
  }

  async #execute(effect: Exclude<DiskEffect, { kind: "supply" }>): Promise<ReplicationInput | undefined> {
    const { store } = this.#options;
    switch (effect.kind) {
      case "promise":
        return this.#promise(effect);
      case "put":
        return this.#put(effect.hash, effect.bytes);
      case "commit":
        return this.#commit(effect.manifest);
      case "discard":
        await store.discard(effect.positions, effect.hashes).catch((error: unknown) => {
          this.#options.logger.warn("cannot remove old snapshots", { error: describeError(error) });
        });
        return undefined;
      case "capture":
        return this.#capture(effect.ticket);
      case "restore":
        return this.#restore(effect.manifest);
      default:
        return effect satisfies never;
    }
  }

  /**
   * Writes a promise, retrying until it succeeds. A promise is sent only once it is on disk, so the node is unresponsive until
   * then.
   */
  async #promise({
    promise,
  }: Extract<DiskEffect, { kind: "promise" }>): Promise<ReplicationInput | undefined> {
    while (!this.#closing.signal.aborted) {
      try {
        await this.#options.store.promise(promise);
        return { kind: "promised", epoch: promise.epoch };
      } catch (error) {
        this.#options.logger.error("cannot store the leader's epoch; trying again", {
          epoch: promise.epoch,
          error: describeError(error),
        });
        await delay(PROMISE_RETRY_MS, this.#closing.signal).catch(() => undefined);
      }
    }
    return undefined;
  }

  async #put(hash: Hash, bytes: Uint8Array): Promise<undefined> {
    try {
      await this.#options.store.put(hash, bytes);
      this.#failedBlocks.delete(hash);
    } catch (error) {
      this.#failedBlocks.set(hash, describeError(error));
    }
  }

  async #commit(manifest: Manifest): Promise<ReplicationInput> {
    const position = manifest;
    const failed = [...this.#failedBlocks.keys()].filter((hash) => blocksOf(manifest).has(hash));
    try {
      const [first] = failed;
      if (first !== undefined) throw new Error(this.#failedBlocks.get(first));
      await this.#options.store.commit(manifest);
      return { kind: "committed", position };
    } catch (error) {
      if (failed.length > 0) this.#report({ kind: "damaged", hashes: failed });
      for (const hash of failed) this.#failedBlocks.delete(hash);
      return { kind: "commit-failed", position, reason: describeError(error) };
    }
  }

  async #supply(to: ReplicaId, epoch: number, hashes: readonly Hash[]): Promise<void> {
    const { store, transport, name } = this.#options;
    const damaged: Hash[] = [];
    let blocks: Uint8Array[] = [];
    let size = 0;
    const send = (): void => {
      if (blocks.length > 0) transport.send(to, encodeMessage(name, { kind: "blocks", epoch, blocks }));
      blocks = [];
      size = 0;
    };
    // A block that was discarded in the meantime does not count as damaged.
    for (const hash of hashes.filter((wanted) => store.has(wanted))) {
      const bytes = await store.read(hash);
      if (!bytes) {
        damaged.push(hash);
        continue;
      }
      if (size + bytes.length > BYTES_PER_MESSAGE) send();
      blocks.push(bytes);
      size += bytes.length;
    }
    send();
    if (damaged.length > 0) this.#report({ kind: "damaged", hashes: damaged });
  }

  async #capture(ticket: number): Promise<ReplicationInput> {
    try {
      await refillFiles(this.#options.directory, this.#uncheckedFiles, this.#options.store);
      this.#uncheckedFiles = [];
      await this.#watch.refresh();
      const now = this.#options.clock.now();
      const isFullScan = now - this.#fullScanAt >= FULL_SCAN_INTERVAL_MS;
      if (isFullScan) this.#fullScanAt = now;
      return { kind: "captured", ticket, entries: await this.#reader.read(isFullScan) };
    } catch (error) {
      return { kind: "capture-failed", ticket, reason: describeError(error) };
    }
  }

  async #restore(manifest: Manifest): Promise<ReplicationInput> {
    const { directory, order, store, owner } = this.#options;
    try {
      this.#watch.reset();
      this.requestFullScan();
      const onWritten = (entries: number): void => void (this.#written = entries);
      await restoreDirectory({ directory, manifest, store, onWritten, ...(owner ? { owner } : {}) });
      this.#uncheckedFiles = [];
      // The old reader would keep requiring files of the replaced directory, which this snapshot may never have had.
      this.#reader = new DirectoryReader(directory, order, store, { entries: manifest.entries });
      await this.#watch.refresh();
      return { kind: "restored", position: manifest };
    } catch (error) {
      if (error instanceof RestoreError && error.damaged.length > 0) {
        this.#report({ kind: "damaged", hashes: error.damaged });
      }
      return { kind: "restore-failed", position: manifest, reason: describeError(error) };
    } finally {
      this.#written = 0;
    }
  }
}
