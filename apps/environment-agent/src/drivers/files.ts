import { createHash } from "node:crypto";
import { open, type FileHandle } from "node:fs/promises";
import { runProgram } from "@cluster-os/host";
import { ignoreMissing, writeFileIfChanged } from "@cluster-os/std/drivers";

export const READABLE = { mode: 0o644 };
const CHUNK_BYTES = 1 << 20;

export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return codes.includes((error as NodeJS.ErrnoException).code ?? "");
}

export async function writeJson(path: string, value: unknown): Promise<void> {
  await writeFileIfChanged(path, JSON.stringify(value), READABLE);
}

/** Unlike fs.rm, rm enters no other file system, and follows no link that replaces a directory while it runs. */
export async function removeTrees(...paths: readonly string[]): Promise<void> {
  await runProgram("rm", ["--recursive", "--force", "--one-file-system", "--", ...paths]);
}

export async function flushDirectory(path: string): Promise<void> {
  await using directory = await open(path);
  await directory.sync();
}

/** Undefined if there is no such file. */
export async function digestOf(path: string): Promise<string | undefined> {
  await using file = await open(path).catch(ignoreMissing);
  return file && (await hash(file));
}

/** Copies to a file, flushes it, and returns the digest of the bytes that were written. */
export async function copyWithDigest(source: FileHandle, path: string): Promise<string> {
  await using target = await open(path, "w", READABLE.mode);
  const digest = await hash(source, target);
  await target.sync();
  return digest;
}

async function hash(source: FileHandle, copy?: FileHandle): Promise<string> {
  const sha256 = createHash("sha256");
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  for (;;) {
    const chunk = buffer.subarray(0, (await source.read(buffer)).bytesRead);
    if (chunk.length === 0) return `sha256:${sha256.digest("hex")}`;
    sha256.update(chunk);
    await copy?.writeFile(chunk);
  }
}
