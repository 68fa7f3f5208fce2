/**
 * The number of files between two yields. File access in between is synchronous, because a stat call takes microseconds and its
 * asynchronous form a hundred times as long.
 */
const FILES_PER_YIELD = 100;

/** Yields to the event loop periodically, so that sequential work on thousands of files does not block the process. */
export class Yielder {
  #files = 0;

  /** Await it after each file. */
  async next(): Promise<void> {
    this.#files += 1;
    if (this.#files % FILES_PER_YIELD === 0) await new Promise((resolve) => setImmediate(resolve));
  }
}
