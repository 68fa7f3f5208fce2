import { appendFile, rename, rm } from "node:fs/promises";
import type { SnapshotPart } from "@cluster-os/api";
import { equalBytes } from "@cluster-os/std";
import { hashOfFile, prepareTempFile, sizeOf } from "../files/chunks.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import { timeOfName } from "./plan.ts";

/** Throws a PeerApiError (400) unless `name` is a valid snapshot name. Call it before building a path from a name. */
export function requireName(name: string): void {
  if (timeOfName(name) !== undefined) return;
  throw new PeerApiError(
    400,
    `${JSON.stringify(name)} is not a snapshot name; use a timestamp such as 20261121T123000Z`,
  );
}

/**
 * Assembles the snapshots that other nodes send in chunks. An interrupted transfer resumes, even after a restart. A replica gets
 * its final name once it is on disk and its hash matches. It stays encrypted.
 */
export class SnapshotAssembler {
  readonly #path: (name: string) => string;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(path: (name: string) => string) {
    this.#path = path;
  }

  /**
   * Appends a chunk if it is the next one. Returns the offset of the next chunk, or 0 if the complete file had the wrong hash. An
   * empty chunk at offset 0 only queries the offset. `onComplete` is called when the replica gets its final name.
   */
  add(part: SnapshotPart, onComplete: () => Promise<void>): Promise<number> {
    // One chunk at a time, because two nodes may send the same snapshot.
    const next = this.#queue.catch(() => undefined).then(() => this.#add(part, onComplete));
    this.#queue = next;
    return next;
  }

  async #add(part: SnapshotPart, onComplete: () => Promise<void>): Promise<number> {
    const { name, size, offset, bytes, sha256 } = part;
    requireName(name);
    const target = this.#path(name);
    if ((await sizeOf(target)) === size) return size;
    const tempPath = `${target}.part`;
    if (offset === 0 && bytes.length === 0) await prepareTempFile(tempPath);
    let received = await sizeOf(tempPath);
    if (offset === received && bytes.length > 0) {
      received += bytes.length;
      // Flush the last chunk, so that a power loss cannot leave an incomplete file under the final name.
      await appendFile(tempPath, bytes, { mode: 0o600, flush: received >= size });
    }
    if (received < size) return received;
    if (received > size || !equalBytes(await hashOfFile(tempPath), sha256)) {
      await rm(tempPath, { force: true });
      return 0;
    }
    await rename(tempPath, target);
    await onComplete();
    return size;
  }
}
