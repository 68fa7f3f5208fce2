import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, rm, stat } from "node:fs/promises";
import { dirname, extname, join } from "node:path";

/** The chunk size of a file transfer. A chunk and its envelope fit into one peer API request. */
export const CHUNK_BYTES = 48 * 1024;

/** Reads `length` bytes of a file from `offset`, or fewer at its end. */
export async function readChunk(path: string, offset: number, length: number): Promise<Buffer> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** The file's SHA-256, 32 bytes. */
export async function hashOfFile(path: string): Promise<Uint8Array> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  return new Uint8Array(hash.digest());
}

/** Returns a file's size in bytes; 0 if it does not exist. */
export async function sizeOf(path: string): Promise<number> {
  return stat(path).then(
    ({ size }) => size,
    () => 0,
  );
}

/**
 * Creates a temporary file's directory, and deletes abandoned files with the same extension. The file itself is kept to resume.
 */
export async function prepareTempFile(tempPath: string): Promise<void> {
  const directory = dirname(tempPath);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  for (const file of await readdir(directory)) {
    const other = join(directory, file);
    if (extname(file) === extname(tempPath) && other !== tempPath) await rm(other, { force: true });
  }
}
