import { watch, type FSWatcher } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import type { ReadingOrder } from "../reading-order.ts";

/** How often a directory is read while the kernel rejects a watch on it. */
const UNWATCHED_MS = 5000;

/**
 * Signals that a directory may have changed. Uses inotify through fs.watch, with one watch for each directory that the reading
 * order selects. Notifications carry no details and can be missed: the consumer scans the whole directory, and also rescans
 * periodically.
 */
export class DirectoryWatch implements Disposable {
  readonly #directory: string;
  readonly #order: ReadingOrder;
  readonly #onChange: () => void;
  readonly #watchers = new Map<string, { readonly watcher: FSWatcher; readonly inode: bigint }>();
  #poll: NodeJS.Timeout | undefined;

  constructor(directory: string, order: ReadingOrder, onChange: () => void) {
    this.#directory = directory;
    this.#order = order;
    this.#onChange = onChange;
  }

  /** Updates the watches to match the existing directories. Call it before each scan, so that later changes are reported. */
  async refresh(): Promise<void> {
    const subdirectories = await this.#listWatched();
    for (const [subdirectory, { inode }] of this.#watchers) {
      // A directory that was removed and recreated needs a new watch.
      if (subdirectories.get(subdirectory) !== inode) this.#drop(subdirectory);
    }
    for (const [subdirectory, inode] of subdirectories)
      if (!this.#watchers.has(subdirectory)) this.#watch(subdirectory, inode);
  }

  /** Drops all watches. Call it when the whole directory is replaced. */
  reset(): void {
    clearTimeout(this.#poll);
    for (const subdirectory of [...this.#watchers.keys()]) this.#drop(subdirectory);
  }

  [Symbol.dispose](): void {
    this.reset();
  }

  async #listWatched(): Promise<ReadonlyMap<string, bigint>> {
    const names = (await readdir(this.#directory, { withFileTypes: true }))
      .filter((entry) => entry.isDirectory() && this.#order.watched.test(entry.name))
      .map(({ name }) => name);
    const inodes = new Map<string, bigint>();
    for (const subdirectory of ["", ...names]) {
      const stats = await stat(join(this.#directory, subdirectory), { bigint: true }).catch(() => undefined);
      if (stats) inodes.set(subdirectory, stats.ino);
    }
    return inodes;
  }

  #watch(subdirectory: string, inode: bigint): void {
    const path = join(this.#directory, subdirectory);
    try {
      const watcher = watch(path, { persistent: false });
      watcher.on("change", (_event, name) => {
        // The watched directory itself was removed. A new one may appear under the same name, even with the same inode.
        if (name === basename(path)) this.#drop(subdirectory);
        this.#onChange();
      });
      watcher.on("error", () => {
        this.#drop(subdirectory);
        this.#onChange();
      });
      this.#watchers.set(subdirectory, { watcher, inode });
    } catch (error) {
      // The directory was removed after it was listed, or the watch limit is reached. The next scan tries again.
      if (!["ENOENT", "ENOSPC", "EMFILE"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
      clearTimeout(this.#poll);
      this.#poll = setTimeout(this.#onChange, UNWATCHED_MS).unref();
    }
  }

  #drop(subdirectory: string): void {
    this.#watchers.get(subdirectory)?.watcher.close();
    this.#watchers.delete(subdirectory);
  }
}
