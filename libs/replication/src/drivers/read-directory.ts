import { closeSync, constants, fstatSync, lstatSync, openSync, readSync, type BigIntStats } from "node:fs";
import { createHash } from "node:crypto";
import { BLOCK_BYTES, hashOf, sameEntry, sortEntries, type Entry, type Hash } from "../entry.ts";
import { mayVanish, planReading, type ReadingOrder, type ReadStep } from "../reading-order.ts";
import type { Store } from "../store/store.ts";
import { ageOf, DirectoryLister, orMissing, settledStampOf, stampOf } from "./list-directory.ts";
import { Yielder } from "./yielder.ts";

/** A scan failed because a required file is missing or a file changed while it was read. */
export class ReadingError extends Error {
  override readonly name = "ReadingError";
}

const TRIES = 3;
/** How long a write-once file may take to be written, in milliseconds. The next full scan detects any later change. */
const AGED_MS = 10_000;

interface CachedFile {
  /** The file's fingerprint, or undefined if it must be read again. */
  readonly stamp: string | undefined;
  /** Whether incremental scans may skip the file. */
  readonly isAged: boolean;
  readonly entry: Extract<Entry, { kind: "file" }>;
}

interface ReaderOptions {
  readonly agedMs?: number;
  /** What the directory held last. Default: the newest snapshot in the store when it was opened. */
  readonly entries?: readonly Entry[];
}

/**
 * Scans a directory in its reading order and adds new blocks to the store. A file whose inode, size and timestamps are unchanged
 * since the last scan is not read again.
 */
export class DirectoryReader {
  readonly #directory: string;
  readonly #order: ReadingOrder;
  readonly #store: Store;
  readonly #agedMs: number;
  readonly #lister: DirectoryLister;
  #known = new Map<string, CachedFile>();
  /** The entries of the last scan, sorted. */
  #before: readonly Entry[];
  /** Paths of the required files (`ReadingOrder.lasting`) seen so far. */
  readonly #required: Set<string>;
  readonly #yielder = new Yielder();

  constructor(directory: string, order: ReadingOrder, store: Store, options: ReaderOptions = {}) {
    this.#directory = directory;
    this.#order = order;
    this.#store = store;
    this.#agedMs = options.agedMs ?? AGED_MS;
    this.#lister = new DirectoryLister(directory, order, {
      yielder: this.#yielder,
      isAged: (path, stats) => this.#isAged(path, stats),
    });
    this.#before = options.entries ?? store.inventory.snapshots.at(-1)?.entries ?? [];
    this.#required = new Set(this.#before.map(({ path }) => path).filter((path) => order.lasting.test(path)));
  }

  /**
   * Scans the directory. Throws ReadingError if it is in an intermediate state, and the caller should then retry soon. Unless
   * `isFullScan` is set, aged write-once files are assumed to be unchanged, since only a few of thousands of files are new.
   */
  async read(isFullScan = true): Promise<readonly Entry[]> {
    const known = new Map<string, CachedFile>();
    // The files that must be read first are at the top level. The rest is listed only after they have been read.
    const first = this.#plan(this.#lister.top());
    await this.#readAll(
      first.filter(({ path }) => this.#order.stages.some((stage) => stage.test(path))),
      known,
    );
    const { files, directories, links } = await this.#lister.all(isFullScan);
    const others = files.filter((path) => isFullScan || !this.#reuseAged(path, known));
    await this.#readAll(
      this.#plan(others).filter(({ path }) => !known.has(path)),
      known,
    );
    this.#known = known;
    this.#before = inOrder(this.#before, [
      ...directories,
      ...links,
      ...Array.from(known.values(), ({ entry }) => entry),
    ]);
    return this.#before;
  }

  #plan(files: readonly string[]): readonly ReadStep[] {
    return planReading(this.#order, files, [...this.#required]);
  }

  /** Reuses the cached entry of an aged file without a stat call. Returns whether it did. */
  #reuseAged(path: string, known: Map<string, CachedFile>): boolean {
    const before = this.#known.get(path);
    if (!before?.isAged || !this.#isStored(before)) return false;
    known.set(path, before);
    return true;
  }

  async #readAll(steps: readonly ReadStep[], known: Map<string, CachedFile>): Promise<void> {
    for (const step of steps) {
      const read = await this.#readFile(step);
      if (read) {
        known.set(step.path, read);
        if (this.#order.lasting.test(step.path)) this.#required.add(step.path);
      } else if (!mayVanish(this.#order, step.path)) {
        throw new ReadingError(`${step.path} is missing, under every name that it may have`);
      }
      await this.#yielder.next();
    }
  }

  async #readFile({ path, sources }: ReadStep): Promise<CachedFile | undefined> {
    for (const source of sources) {
      const fullPath = `${this.#directory}/${source}`;
      const stats = lstatSync(fullPath, { bigint: true, throwIfNoEntry: false });
      if (!stats) continue;
      const known = this.#unchanged(path, stats);
      if (known) return known;
      const file = openIfExists(fullPath);
      if (file === undefined) continue;
      try {
        return await this.#readOpen(path, file);
      } finally {
        closeSync(file);
      }
    }
    return undefined;
  }

  #unchanged(path: string, stats: BigIntStats): CachedFile | undefined {
    const known = this.#known.get(path);
    if (known?.stamp !== stampOf(stats) || !this.#isStored(known)) return undefined;
    return { ...known, isAged: this.#isAged(path, stats) };
  }

  #isAged(path: string, stats: BigIntStats): boolean {
    return this.#order.writtenOnce.test(path) && ageOf(stats) > this.#agedMs;
  }

  #isStored({ entry }: CachedFile): boolean {
    return entry.blocks.every((hash) => this.#store.has(hash));
  }

  async #readOpen(path: string, file: number): Promise<CachedFile> {
    for (let attempt = 1; ; attempt += 1) {
      const stats = fstatSync(file, { bigint: true });
      const entry = await this.#storeFile(path, file, stats);
      const after = fstatSync(file, { bigint: true });
      if (after.mtimeNs === stats.mtimeNs && after.size === stats.size) {
        return { stamp: settledStampOf(stats), isAged: false, entry };
      }
      if (attempt === TRIES) throw new ReadingError(`${path} is being written`);
    }
  }

  async #storeFile(path: string, file: number, { size, mode }: BigIntStats): Promise<CachedFile["entry"]> {
    const fileHash = createHash("sha256");
    const blocks: Hash[] = [];
    let read = 0;
    while (read < Number(size)) {
      const block = Buffer.alloc(Math.min(BLOCK_BYTES, Number(size) - read));
      const count = readFully(file, block, read);
      if (count < block.length) throw new ReadingError(`${path} became shorter while it was read`);
      read += count;
      fileHash.update(block);
      const hash = hashOf(block);
      blocks.push(hash);
      if (!this.#store.has(hash)) await this.#store.put(hash, block);
    }
    return {
      kind: "file",
      path,
      mode: Number(mode) & 0o7777,
      size: read,
      hash: fileHash.digest("hex"),
      blocks,
    };
  }
}

/**
 * Sorts the entries of a scan. An unchanged entry keeps its identity, so it is encoded only once, and its position, so little is
 * left to sort.
 */
function inOrder(before: readonly Entry[], found: readonly Entry[]): readonly Entry[] {
  const left = new Map(found.map((entry) => [entry.path, entry]));
  const entries: Entry[] = [];
  for (const old of before) {
    const entry = left.get(old.path);
    if (!entry) continue;
    entries.push(sameEntry(old, entry) ? old : entry);
    left.delete(old.path);
  }
  return sortEntries([...entries, ...left.values()]);
}

function openIfExists(path: string): number | undefined {
  return orMissing(() => openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW));
}

function readFully(file: number, into: Buffer, position: number): number {
  let count = 0;
  while (count < into.length) {
    const more = readSync(file, into, count, into.length - count, position + count);
    if (more === 0) break;
    count += more;
  }
  return count;
}
