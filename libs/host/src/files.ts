import { watch, type FSWatcher } from "node:fs";
import { basename, dirname, relative, resolve, sep } from "node:path";
import type { Trigger } from "@cluster-os/reconcile";

/** How soon a watch is tried again when the kernel has rejected it, for example at the inotify limit. */
const RETRY_MS = 2000;

/** Fires when a file is created, written, replaced or removed. Its directory need not exist yet. */
export function fileChanged(path: string): Trigger {
  return directoryChanged(dirname(path), (name) => name === basename(path));
}

/**
 * Fires when an entry of a directory changes and `accepts` its name. It does not see subdirectories' content, mounts, or changes
 * by other nodes. The directory may be missing, removed or recreated. Never use it on a network mount, where it can block.
 */
export function directoryChanged(path: string, accepts: (name: string) => boolean = () => true): Trigger {
  return (fire) => new DirectoryWatch(resolve(path), accepts, fire);
}

/** Watches a directory, or its nearest existing ancestor until the directory appears. */
class DirectoryWatch implements Disposable {
  readonly #path: string;
  readonly #accepts: (name: string) => boolean;
  readonly #fire: () => void;
  #watchers: FSWatcher[] = [];
  #retry: NodeJS.Timeout | undefined;

  constructor(path: string, accepts: (name: string) => boolean, fire: () => void) {
    this.#path = path;
    this.#accepts = accepts;
    this.#fire = fire;
    this.#open();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#retry);
    for (const watcher of this.#watchers.splice(0)) watcher.close();
  }

  #open(): void {
    try {
      this.#watchNearest(this.#path);
    } catch {
      this.#retry = setTimeout(() => this.#reopen(), RETRY_MS).unref();
    }
  }

  /** Changes between two watches are not reported, so the subscriber must check again. */
  #reopen(): void {
    this[Symbol.dispose]();
    this.#open();
    this.#fire();
  }

  #watchNearest(directory: string): void {
    if (this.#watch(directory) || directory === dirname(directory)) return;
    this.#watchNearest(dirname(directory));
    // It may have been created just before the watch on its parent started.
    this.#watch(directory);
  }

  /** Returns false if the directory does not exist. */
  #watch(directory: string): boolean {
    const [nextLevel] = relative(directory, this.#path).split(sep);
    const onEvent = (event: string, name: string | null): void => {
      // inotify reports the removal of the watched directory under the directory's own name.
      const isReplaced = event === "rename" && (name === basename(directory) || name === nextLevel);
      if (name === null || isReplaced) this.#reopen();
      else if (directory === this.#path && this.#accepts(name)) this.#fire();
    };
    try {
      this.#watchers.push(watch(directory, { persistent: false }, onEvent).on("error", () => this.#reopen()));
      return true;
    } catch (error) {
      if (["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
      throw error;
    }
  }
}
