import { lstatSync, readdirSync, readlinkSync, type BigIntStats } from "node:fs";
import type { Entry } from "../entry.ts";
import { isReplicatedPath, type ReadingOrder } from "../reading-order.ts";
import type { Yielder } from "./yielder.ts";

type DirectoryEntry = Extract<Entry, { kind: "folder" }>;
type Link = Extract<Entry, { kind: "link" }>;

/** The recursive contents of a directory. Files are listed by path only. */
export interface Listing {
  readonly files: readonly string[];
  readonly directories: readonly DirectoryEntry[];
  readonly links: readonly Link[];
}

/** The direct children of one directory, with paths relative to the root. */
interface Contents {
  readonly files: string[];
  readonly directories: string[];
  readonly links: Link[];
}

/** A cached listing of a directory whose timestamps had settled. */
interface CachedDirectory {
  readonly stamp: string;
  readonly isAged: boolean;
  readonly entry: DirectoryEntry;
  readonly contents: Contents;
}

/** An entry that changed less than this many milliseconds ago can change again without its timestamps changing. */
const SETTLED_MS = 100;

/**
 * Lists a directory recursively, without the entries that the reading order excludes. A subdirectory whose inode and timestamps
 * are unchanged is not listed again: there is one for each of thousands of jobs, and few of them are new.
 */
export class DirectoryLister {
  readonly #directory: string;
  readonly #order: ReadingOrder;
  readonly #yielder: Yielder;
  readonly #isAged: (path: string, stats: BigIntStats) => boolean;
  #known = new Map<string, CachedDirectory>();

  constructor(
    directory: string,
    order: ReadingOrder,
    options: {
      readonly yielder: Yielder;
      /** Returns whether incremental scans may skip this entry. */
      readonly isAged: (path: string, stats: BigIntStats) => boolean;
    },
  ) {
    this.#directory = directory;
    this.#order = order;
    this.#yielder = options.yielder;
    this.#isAged = options.isAged;
  }

  /** Returns the paths of the top-level files. */
  top(): readonly string[] {
    return this.#contentsOf("").files;
  }

  /** Lists everything. Unless `isFullScan` is set, aged directories are taken from the cache without a stat call. */
  async all(isFullScan: boolean): Promise<Listing> {
    const { files, directories, links } = this.#contentsOf("");
    const listing = { files: [...files], directories: [] as DirectoryEntry[], links: [...links] };
    const known = new Map<string, CachedDirectory>();
    const pending = [...directories];
    for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
      await this.#yielder.next();
      const found = this.#check(path, isFullScan);
      if (!found) continue;
      if (found.stamp !== undefined) known.set(path, { ...found, stamp: found.stamp });
      listing.directories.push(found.entry);
      listing.files.push(...found.contents.files);
      listing.links.push(...found.contents.links);
      pending.push(...found.contents.directories);
    }
    this.#known = known;
    return listing;
  }

  #check(
    path: string,
    isFullScan: boolean,
  ): (Omit<CachedDirectory, "stamp"> & { readonly stamp: string | undefined }) | undefined {
    const before = this.#known.get(path);
    if (!isFullScan && before?.isAged) return before;
    const stats = orMissing(() => lstatSync(this.#fullPath(path), { bigint: true }));
    if (!stats?.isDirectory()) return undefined;
    const stamp = settledStampOf(stats);
    if (before && before.stamp === stamp) return { ...before, isAged: this.#isAged(path, stats) };
    const entry: DirectoryEntry = { kind: "folder", path, mode: Number(stats.mode) & 0o7777 };
    return { stamp, isAged: false, entry, contents: this.#contentsOf(path) };
  }

  #contentsOf(directoryPath: string): Contents {
    const contents: Contents = { files: [], directories: [], links: [] };
    const entries = orMissing(() => readdirSync(this.#fullPath(directoryPath), { withFileTypes: true }));
    for (const entry of entries ?? []) {
      const path = directoryPath === "" ? entry.name : `${directoryPath}/${entry.name}`;
      if (!isReplicatedPath(this.#order, path)) continue;
      if (entry.isFile()) contents.files.push(path);
      else if (entry.isDirectory()) contents.directories.push(path);
      else if (entry.isSymbolicLink()) {
        const target = orMissing(() => readlinkSync(this.#fullPath(path)));
        if (target !== undefined) contents.links.push({ kind: "link", path, target });
      }
    }
    return contents;
  }

  #fullPath(path: string): string {
    return path === "" ? this.#directory : `${this.#directory}/${path}`;
  }
}

/** Returns a fingerprint for change detection, or undefined if the timestamps are too recent to rely on. */
export function settledStampOf(stats: BigIntStats): string | undefined {
  return ageOf(stats) > SETTLED_MS ? stampOf(stats) : undefined;
}

/** Returns the time since the last change (ctime), in milliseconds. */
export function ageOf({ ctimeNs }: BigIntStats): number {
  return Date.now() - Number(ctimeNs / 1_000_000n);
}

export function stampOf({ ino, size, mtimeNs, ctimeNs, mode }: BigIntStats): string {
  return `${ino} ${size} ${mtimeNs} ${ctimeNs} ${mode}`;
}

/** Runs a file system call and returns undefined on ENOENT, because an entry can be removed after it was listed. */
export function orMissing<T>(operation: () => T): T | undefined {
  try {
    return operation();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
