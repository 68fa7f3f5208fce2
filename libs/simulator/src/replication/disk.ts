import { randomInteger, type Rng } from "@cluster-os/std";
import type { DiskStep } from "@cluster-os/replication";

/**
 * After a power loss, an unsynced file has its old content, its new content, or a prefix of the new content.
 */
interface Content {
  bytes: Uint8Array;
  /** The content at the last sync. */
  synced: Uint8Array | undefined;
}

/** The disk is full, or the file does not exist. */
export class SimulatedDiskError extends Error {
  override readonly name = "SimulatedDiskError";
}

/**
 * A file system with only POSIX's guarantees: content is durable once the file is synced, and a name once its
 * directory is synced. A power loss randomly keeps or discards each unsynced change.
 */
export class SimulatedDisk {
  readonly #rng: Rng;
  #names = new Map<string, Content>();
  #durableNames = new Map<string, Content>();
  isFull = false;

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  run(step: DiskStep): void {
    switch (step.kind) {
      case "make-folder":
        return;
      case "write":
        return this.#write(step.path, step.bytes);
      case "sync":
        for (const path of step.paths) {
          const content = this.#find(path);
          content.synced = content.bytes;
        }
        return;
      case "sync-folder":
        return this.#syncDirectory(step.path);
      case "rename":
        this.#names.set(step.to, this.#find(step.from));
        this.#names.delete(step.from);
        return;
      case "remove":
        this.#names.delete(step.path);
        return;
      default:
        step satisfies never;
    }
  }

  read(path: string): Uint8Array | undefined {
    return this.#names.get(path)?.bytes;
  }

  /** Returns the full paths of the files in a directory, recursively. */
  list(directory: string): readonly string[] {
    return [...this.#names.keys()].filter((path) => path.startsWith(`${directory}/`));
  }

  /** Silently flips a bit in a file. */
  corrupt(path: string): void {
    const content = this.#find(path);
    const changed = Uint8Array.from(content.bytes);
    const at = randomInteger(this.#rng, Math.max(1, changed.length));
    changed[at] = (changed[at] ?? 0) ^ 0x40;
    content.bytes = changed;
    content.synced = changed;
  }

  cutPower(): void {
    const names = new Map<string, Content>();
    for (const path of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      const now = this.#names.get(path);
      const safe = this.#durableNames.get(path);
      const kept = now === safe || this.#isLucky() ? now : safe;
      if (kept) names.set(path, kept);
    }
    for (const content of new Set(names.values())) {
      if (content.bytes !== content.synced) content.bytes = this.#survivorOf(content);
      content.synced = content.bytes;
    }
    this.#names = names;
    this.#durableNames = new Map(names);
  }

  #write(path: string, bytes: Uint8Array): void {
    if (this.isFull) throw new SimulatedDiskError("no space left on device");
    const content = this.#names.get(path);
    if (content) content.bytes = bytes;
    else this.#names.set(path, { bytes, synced: undefined });
  }

  #syncDirectory(directory: string): void {
    const isIn = (path: string): boolean =>
      path.lastIndexOf("/") === (directory === "." ? -1 : directory.length) &&
      (directory === "." || path.startsWith(`${directory}/`));
    for (const path of [...this.#durableNames.keys()]) {
      if (isIn(path) && !this.#names.has(path)) this.#durableNames.delete(path);
    }
    for (const [path, content] of this.#names) if (isIn(path)) this.#durableNames.set(path, content);
  }

  #survivorOf({ bytes, synced }: Content): Uint8Array {
    if (this.#isLucky()) return bytes;
    if (this.#isLucky()) return synced ?? new Uint8Array();
    return bytes.subarray(0, randomInteger(this.#rng, bytes.length + 1));
  }

  #find(path: string): Content {
    const content = this.#names.get(path);
    if (!content) throw new SimulatedDiskError(`${path} is not there`);
    return content;
  }

  #isLucky(): boolean {
    return randomInteger(this.#rng, 2) === 0;
  }
}
