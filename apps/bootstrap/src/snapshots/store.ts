import { chmod, mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Logger, Rng } from "@cluster-os/std";
import { snapshotsToPrune, timeOfName, snapshotName, type StoredSnapshot } from "./plan.ts";
import { decryptFile, encryptFile } from "./encrypted-file.ts";

/** The encrypted snapshots on this node, in a directory that only root can read. */
export class SnapshotStore {
  readonly #directory: string;
  readonly #rng: Rng;
  readonly #logger: Logger;

  constructor(directory: string, rng: Rng, logger: Logger) {
    this.#directory = directory;
    this.#rng = rng;
    this.#logger = logger;
  }

  path(name: string): string {
    return join(this.#directory, `${name}.snapshot`);
  }

  /** Newest first. */
  async list(): Promise<readonly StoredSnapshot[]> {
    const names = await readdir(this.#directory).catch(() => []);
    return names
      .flatMap((file) => {
        const name = file.endsWith(".snapshot") ? file.slice(0, -".snapshot".length) : "";
        const takenAt = timeOfName(name);
        return takenAt === undefined ? [] : [{ name, takenAt }];
      })
      .sort((left, right) => right.takenAt - left.takenAt);
  }

  /** Takes a snapshot and returns its name. `save` writes the plaintext to a temporary path, from which it is encrypted. */
  async take(takenAt: number, key: Uint8Array, save: (path: string) => Promise<void>): Promise<string> {
    const name = snapshotName(takenAt);
    await this.#createDirectory();
    const plaintext = join(this.#directory, "clear");
    try {
      await save(plaintext);
      await encryptFile(plaintext, this.path(name), key, this.#rng);
      const { size } = await stat(this.path(name));
      this.#logger.info("snapshot taken", { name, bytes: size });
    } finally {
      await rm(plaintext, { force: true });
    }
    return name;
  }

  /**
   * Decrypts a snapshot for a restore, and returns the plaintext's path. The caller deletes it. Throws if there is no such
   * snapshot.
   */
  async open(name: string, key: Uint8Array): Promise<string> {
    const path = join(this.#directory, "opened");
    await decryptFile(this.path(name), path, key);
    return path;
  }

  /** Deletes the snapshots that the retention policy does not keep. */
  async prune(now: number): Promise<void> {
    for (const { name } of snapshotsToPrune(await this.list(), now)) {
      await rm(this.path(name), { force: true });
      this.#logger.info("deleted an old snapshot", { name });
    }
  }

  async #createDirectory(): Promise<void> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await chmod(this.#directory, 0o700);
  }
}
