import { closeSync, constants, fstatSync, lstatSync, openSync, readSync, type BigIntStats } from "node:fs";
import { createHash } from "node:crypto";
import { BLOCK_BYTES, hashOf, sameEntry, sortEntries, type Entry, type Hash } from "../entry.ts";
import { mayVanish, planReading, type ReadingOrder, type ReadStep } from "../reading-order.ts";
import type { Store } from "../store/store.ts";
import { ageOf, DirectoryLister, orMissing, settledStampOf, stampOf } from "./list-directory.ts";
import { Turns } from "./turns.ts";

/** The directory could not be read as it has to be: something that lasts is missing, or a file changed under the reader. */
export class ReadingError extends Error {
  override readonly name = "ReadingError";
}

const TRIES = 3;
/** Who writes something once is not held up for longer than this while at it, in milliseconds; if so, the next thorough look tells. */
const AGED_MS = 10_000;

interface Known {
  /** Undefined where it has to be read again. */
  readonly stamp: string | undefined;
  /** Whether it need not be looked at each time. */
  readonly isAged: boolean;
  readonly entry: Extract<Entry, { kind: "file" }>;
}

interface ReaderOptions {
  readonly agedMs?: number;
  /** What the directory held last. Default: the newest snapshot in the store when it was opened. */
  readonly entries?: readonly Entry[];
}

/**
 * Reads a directory by its reading order and puts what is new into the store. What has not changed since the last reading, by the
 * file's inode, size and times, is not read again.
 */
export class DirectoryReader {
  readonly #directory: string;
  readonly #order: ReadingOrder;
  readonly #store: Store;
  readonly #agedMs: number;
  readonly #lister: DirectoryLister;
  #known = new Map<string, Known>();
  /** What the last reading found, sorted. */
  #before: readonly Entry[];
  /** Paths of what was there once and is there for ever. */
  readonly #lasting: Set<string>;
  readonly #turns = new Turns();

  constructor(directory: string, order: ReadingOrder, store: Store, options: ReaderOptions = {}) {
    this.#directory = directory;
    this.#order = order;
    this.#store = store;
    this.#agedMs = options.agedMs ?? AGED_MS;
    this.#lister = new DirectoryLister(directory, order, {
      turns: this.#turns,
      isAged: (path, stats) => this.#isAged(path, stats),
    });
    this.#before = options.entries ?? store.inventory.snapshots.at(-1)?.entries ?? [];
    this.#lasting = new Set(this.#before.map(({ path }) => path).filter((path) => order.lasting.test(path)));
  }

  /**
   * Throws ReadingError when the directory is in the middle of something; try again soon. If it is not thorough, what is written once
   * and has been as it is for long is taken to be so still: of thousands of files, a few are new.
   */
  async read(isThorough = true): Promise<readonly Entry[]> {
    const known = new Map<string, Known>();
    // What has to be read first is at the top; the rest is listed only when that is read.
    const first = this.#plan(this.#lister.top());
    await this.#readAll(
      first.filter(({ path }) => this.#order.stages.some((stage) => stage.test(path))),
      known,
    );
    const { files, folders, links } = await this.#lister.all(isThorough);
    const others = files.filter((path) => isThorough || !this.#takeAged(path, known));
    await this.#readAll(
      this.#plan(others).filter(({ path }) => !known.has(path)),
      known,
    );
    this.#known = known;
    this.#before = inOrder(this.#before, [
      ...folders,
      ...links,
      ...Array.from(known.values(), ({ entry }) => entry),
    ]);
    return this.#before;
  }

  #plan(files: readonly string[]): readonly ReadStep[] {
    return planReading(this.#order, files, [...this.#lasting]);
  }

  /** Whether a file is taken for what it was, without a look at it. */
  #takeAged(path: string, known: Map<string, Known>): boolean {
    const before = this.#known.get(path);
    if (!before?.isAged || !this.#isStored(before)) return false;
    known.set(path, before);
    return true;
  }

  async #readAll(steps: readonly ReadStep[], known: Map<string, Known>): Promise<void> {
    for (const step of steps) {
      const read = await this.#readFile(step);
      if (read) {
        known.set(step.path, read);
        if (this.#order.lasting.test(step.path)) this.#lasting.add(step.path);
      } else if (!mayVanish(this.#order, step.path)) {
        throw new ReadingError(`${step.path} is missing, under every name that it may have`);
      }
      await this.#turns.next();
    }
  }

  async #readFile({ path, sources }: ReadStep): Promise<Known | undefined> {
    for (const source of sources) {
      const place = `${this.#directory}/${source}`;
      const stats = lstatSync(place, { bigint: true, throwIfNoEntry: false });
      if (!stats) continue;
      const known = this.#unchanged(path, stats);
      if (known) return known;
      const file = openIfThere(place);
      if (file === undefined) continue;
      try {
        return await this.#readOpen(path, file);
      } finally {
        closeSync(file);
      }
    }
    return undefined;
  }

  #unchanged(path: string, stats: BigIntStats): Known | undefined {
    const known = this.#known.get(path);
    if (known?.stamp !== stampOf(stats) || !this.#isStored(known)) return undefined;
    return { ...known, isAged: this.#isAged(path, stats) };
  }

  #isAged(path: string, stats: BigIntStats): boolean {
    return this.#order.writtenOnce.test(path) && ageOf(stats) > this.#agedMs;
  }

  #isStored({ entry }: Known): boolean {
    return entry.blocks.every((hash) => this.#store.has(hash));
  }

  async #readOpen(path: string, file: number): Promise<Known> {
    for (let attempt = 1; ; attempt += 1) {
      const stats = fstatSync(file, { bigint: true });
      const entry = await this.#take(path, file, stats);
      const after = fstatSync(file, { bigint: true });
      if (after.mtimeNs === stats.mtimeNs && after.size === stats.size) {
        return { stamp: settledStampOf(stats), isAged: false, entry };
      }
      if (attempt === TRIES) throw new ReadingError(`${path} is being written`);
    }
  }

  async #take(path: string, file: number, { size, mode }: BigIntStats): Promise<Known["entry"]> {
    const whole = createHash("sha256");
    const blocks: Hash[] = [];
    let read = 0;
    while (read < Number(size)) {
      const block = Buffer.alloc(Math.min(BLOCK_BYTES, Number(size) - read));
      const count = readFully(file, block, read);
      if (count < block.length) throw new ReadingError(`${path} became shorter while it was read`);
      read += count;
      whole.update(block);
      const hash = hashOf(block);
      blocks.push(hash);
      if (!this.#store.has(hash)) await this.#store.put(hash, block);
    }
    return { kind: "file", path, mode: Number(mode) & 0o7777, size: read, hash: whole.digest("hex"), blocks };
  }
}

/**
 * Sorted. What has not changed is the same object from one reading to the next, so that it is encoded only once; and it is where it was,
 * so that little is left to sort.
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

function openIfThere(path: string): number | undefined {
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
