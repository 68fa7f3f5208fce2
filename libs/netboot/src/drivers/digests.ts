/** Any node can change the files in shared storage, even while they are served. These digests detect that. */
import { createHash, hash } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { openFileWithoutLinks } from "@cluster-os/std/drivers";
import type { VerifiedFiles } from "../offer.ts";

const CHUNK_BYTES = 1 << 20;

/** One digest for a directory, from the SHA-256 of each file by name. */
export function directoryDigest(files: ReadonlyMap<string, string>): string {
  return hash(
    "sha256",
    [...files.keys()]
      .sort()
      .map((name) => `${files.get(name)}  ${name}\n`)
      .join(""),
  );
}

/** Reads the files. Undefined unless they have the {@link directoryDigest} `expected`. */
export async function verifyFiles(
  directory: string,
  names: readonly string[],
  expected: string | undefined,
): Promise<VerifiedFiles | undefined> {
  if (expected === undefined) return undefined;
  const found = await hashFiles(directory, names);
  return found && directoryDigest(found.sums) === expected ? found.files : undefined;
}

/** Hashes each file in chunks and as a whole. Undefined if one cannot be opened. */
export async function hashFiles(
  directory: string,
  names: readonly string[],
): Promise<{ files: VerifiedFiles; sums: ReadonlyMap<string, string> } | undefined> {
  const files: VerifiedFiles = {};
  const sums = new Map<string, string>();
  for (const name of names) {
    await using file = await openFileWithoutLinks(join(directory, name)).catch(() => undefined);
    if (!file) return undefined;
    const [{ size: bytes }, whole] = [await file.stat(), createHash("sha256")];
    const chunks: string[] = [];
    for await (const chunk of chunksOf(file, bytes)) {
      whole.update(chunk);
      chunks.push(hash("sha256", chunk, "base64"));
    }
    files[name] = { bytes, chunks };
    sums.set(name, whole.digest("hex"));
  }
  return { files, sums };
}

/** Reads by position, because all clients share the handle. Throws instead of yielding a chunk that differs from `digests`. */
export async function* chunksOf(
  file: FileHandle,
  bytes: number,
  digests?: readonly string[],
): AsyncGenerator<Buffer> {
  for (let position = 0; position < bytes; position += CHUNK_BYTES) {
    const chunk = Buffer.allocUnsafeSlow(Math.min(CHUNK_BYTES, bytes - position));
    for (let filled = 0; filled < chunk.length;) {
      const { bytesRead } = await file.read(chunk, filled, chunk.length - filled, position + filled);
      if (bytesRead === 0) throw new Error("a file of the installer has become shorter");
      filled += bytesRead;
    }
    if (digests && hash("sha256", chunk, "base64") !== digests[position / CHUNK_BYTES])
      throw new Error("a file of the installer has changed since it was verified");
    yield chunk;
  }
}
