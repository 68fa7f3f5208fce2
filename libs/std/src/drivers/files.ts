import { constants } from "node:fs";
import { lstat, mkdir, open, readdir, readFile, rename, rm, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { parseJson } from "../json.ts";

export interface WriteOptions {
  /** Permission bits of the file, for example 0o600. */
  readonly mode: number;
  /** The file's owner, which it has before its content. Default: this process's. */
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** Set this where another program writes the same file, so that the two never share a temporary file. */
  readonly writer?: string;
}

/**
 * Replaces a file so that a crash leaves either the old or the new content on disk. Writes and flushes a
 * temporary file, renames it, and flushes the directory.
 *
 * If the file is a mount point, as /etc/hosts and /etc/hostname are in containers, rename(2) fails with
 * EBUSY. Such a file is written in place, and a crash may leave mixed content.
 */
export async function writeFileAtomic(
  path: string,
  content: string | Uint8Array,
  options: WriteOptions,
): Promise<void> {
  const directory = dirname(path);
  await mkdir(directory, { recursive: true });
  const temporaryPath = options.writer === undefined ? `${path}.new` : `${path}.${options.writer}.new`;
  await rm(temporaryPath, { force: true });
  const file = await open(
    temporaryPath,
    constants.O_CREAT | constants.O_EXCL | constants.O_WRONLY,
    options.mode,
  );
  await fill(file, content, options);
  try {
    await rename(temporaryPath, path);
  } catch (error) {
    await rm(temporaryPath, { force: true });
    if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
    return fill(await open(path, constants.O_WRONLY), content, options);
  }
  const handle = await open(directory, constants.O_RDONLY);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function fill(file: FileHandle, content: string | Uint8Array, options: WriteOptions): Promise<void> {
  const { mode, owner } = options;
  try {
    if (owner) await file.chown(owner.uid, owner.gid);
    await file.chmod(mode);
    await file.writeFile(content);
    // Truncate after writing, so that the file is never empty.
    await file.truncate(Buffer.byteLength(content));
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Writes the file only if its content differs. Returns whether it wrote. */
export async function writeFileIfChanged(
  path: string,
  content: string,
  options: WriteOptions,
): Promise<boolean> {
  if ((await readFileIfExists(path))?.toString("utf8") === content) return false;
  await writeFileAtomic(path, content, options);
  return true;
}

/** For `catch`: a missing file gives undefined, and other errors are thrown again. */
export function ignoreMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
}

/** Returns the file's content, or undefined if it does not exist. */
export function readFileIfExists(path: string): Promise<Buffer | undefined> {
  return readFile(path).catch(ignoreMissing);
}

export function readTextIfExists(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch(ignoreMissing);
}

/** Undefined if the file is missing, is not JSON or does not match the schema. */
export async function readJsonIfValid<T>(
  path: string,
  schema: { parse(value: unknown): T },
): Promise<T | undefined> {
  return parseJson(schema, await readTextIfExists(path));
}

/** A dangling link exists, too. */
export async function pathExists(path: string): Promise<boolean> {
  return (await lstat(path).catch(ignoreMissing)) !== undefined;
}

/** A missing directory counts as empty. */
export async function listDirectory(path: string): Promise<string[]> {
  return (await readdir(path).catch(ignoreMissing)) ?? [];
}
