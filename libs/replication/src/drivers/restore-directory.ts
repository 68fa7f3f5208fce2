import { createHash } from "node:crypto";
import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  openSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { chmod, chown, cp, mkdir, open, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissing } from "@cluster-os/std/drivers";
import type { Entry, Hash } from "../entry.ts";
import type { Manifest } from "../manifest.ts";
import { showPosition } from "../position.ts";
import type { Store } from "../store/store.ts";
import { flush } from "./flush.ts";
import { Yielder } from "./yielder.ts";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface RestoreOptions {
  readonly directory: string;
  readonly manifest: Manifest;
  readonly store: Store;
  /** The owner of the restored entries. Default: the user of this process. */
  readonly owner?: Owner;
  /** Progress callback, called with the number of entries written so far. */
  readonly onWritten?: (entries: number) => void;
}

/** A snapshot cannot be restored. `damaged` lists the blocks that are missing or do not match their hashes. */
export class RestoreError extends Error {
  override readonly name = "RestoreError";
  readonly damaged: readonly Hash[];

  constructor(message: string, damaged: readonly Hash[], options?: ErrorOptions) {
    super(message, options);
    this.damaged = damaged;
  }
}

/**
 * Replaces the directory with a snapshot. The new directory is built beside it, verified, fsynced and renamed into place. The old
 * one stays as `<directory>.replaced` until the next restore. A crash leaves the old directory, the new one, or neither in place
 * with both beside it. In each case the restore can be repeated.
 */
export async function restoreDirectory(options: RestoreOptions): Promise<void> {
  const { directory, manifest, store, owner, onWritten } = options;
  const staging = `${directory}.restoring`;
  const replaced = `${directory}.replaced`;
  await rm(staging, { recursive: true, force: true });
  await mkdir(staging, { recursive: true, mode: 0o700 });
  const damaged: Hash[] = [];
  const yielder = new Yielder();
  for (const [at, entry] of manifest.entries.entries()) {
    damaged.push(...(await restoreEntry(staging, entry, store, owner)));
    onWritten?.(at + 1);
    await yielder.next();
  }
  if (damaged.length > 0) {
    throw new RestoreError(`snapshot ${showPosition(manifest)} is damaged on this node`, damaged);
  }
  const inStaging = ({ path }: Entry): string => join(staging, path);
  await flush(manifest.entries.filter(({ kind }) => kind !== "link").map(inStaging));
  // Directory modes are set last, deepest first, because a directory may be read-only even for its owner.
  for (const entry of manifest.entries.toReversed())
    if (entry.kind === "folder") chmodSync(inStaging(entry), entry.mode);
  await finishRoot(directory, staging, owner);
  await rm(replaced, { recursive: true, force: true });
  if (await stat(directory).catch(ignoreMissing)) await moveAway(directory, replaced);
  await rename(staging, directory);
  await flush([dirname(directory)]);
}

/**
 * Renames a directory, or copies and removes it on EXDEV. An overlayfs root, as in containers, live systems and the lab, cannot
 * rename a directory from a lower layer (see "renaming directories" in the kernel's overlayfs.rst).
 */
async function moveAway(directory: string, to: string): Promise<void> {
  try {
    await rename(directory, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    await cp(directory, to, { recursive: true, preserveTimestamps: true });
    await rm(directory, { recursive: true });
  }
}

async function restoreEntry(
  staging: string,
  entry: Entry,
  store: Store,
  owner: Owner | undefined,
): Promise<readonly Hash[]> {
  const path = join(staging, entry.path);
  switch (entry.kind) {
    case "folder":
      mkdirSync(path, { mode: 0o700 });
      if (owner) chownSync(path, owner.uid, owner.gid);
      return [];
    case "link":
      symlinkSync(entry.target, path);
      if (owner) lchownSync(path, owner.uid, owner.gid);
      return [];
    case "file":
      return restoreFile(path, entry, store, owner);
    default:
      return entry satisfies never;
  }
}

/** Rewrites the files that are shorter than their entries, as a power cut leaves those that their program did not flush. */
export async function refillFiles(directory: string, entries: readonly Entry[], store: Store): Promise<void> {
  const yielder = new Yielder();
  for (const entry of entries.filter((one) => one.kind === "file")) {
    await yielder.next();
    const path = join(directory, entry.path);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (!stats?.isFile() || stats.size >= entry.size) continue;
    await using file = await open(path, constants.O_WRONLY | constants.O_NOFOLLOW);
    const damaged = await fill(file.fd, entry, store);
    if (damaged.length > 0)
      throw new RestoreError(`${entry.path} is incomplete, and its copy is damaged`, damaged);
  }
}

async function restoreFile(
  path: string,
  entry: Extract<Entry, { kind: "file" }>,
  store: Store,
  owner: Owner | undefined,
): Promise<readonly Hash[]> {
  const file = openSync(path, "wx", 0o600);
  try {
    const damaged = await fill(file, entry, store);
    if (damaged.length > 0) return damaged;
    if (owner) fchownSync(file, owner.uid, owner.gid);
    fchmodSync(file, entry.mode);
    return [];
  } finally {
    closeSync(file);
  }
}

async function fill(
  file: number,
  { blocks, hash, path }: Extract<Entry, { kind: "file" }>,
  store: Store,
): Promise<readonly Hash[]> {
  const fileHash = createHash("sha256");
  const damaged: Hash[] = [];
  for (const block of blocks) {
    const bytes = await store.read(block);
    if (!bytes) {
      damaged.push(block);
      continue;
    }
    fileHash.update(bytes);
    // Writes everything or throws. A single write(2) can be short when the disk is nearly full.
    writeFileSync(file, bytes);
  }
  if (damaged.length === 0 && fileHash.digest("hex") !== hash) {
    throw new RestoreError(`the blocks of ${path} do not match the file that the leader read`, []);
  }
  return damaged;
}

/** Gives the new root the mode of the directory that it replaces, and also its owner unless `owner` is set. */
async function finishRoot(directory: string, staging: string, owner: Owner | undefined): Promise<void> {
  const old = await stat(directory).catch(ignoreMissing);
  const { uid, gid } = owner ?? old ?? {};
  if (uid !== undefined && gid !== undefined) await chown(staging, uid, gid);
  await chmod(staging, old ? old.mode & 0o7777 : 0o700);
  await flush([staging]);
}
