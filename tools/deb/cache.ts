import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";

/** Hashes a sequence of strings. */
export function keyOf(...parts: readonly string[]): string {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(`${Buffer.byteLength(part)}:`).update(part);
  return hash.digest("hex");
}

/** Hashes files and directories: their relative names, executable bits and content. The other bits depend on the umask. */
export async function keyOfFiles(...paths: readonly string[]): Promise<string> {
  const parts: string[] = [];
  const visit = async (path: string, name: string): Promise<void> => {
    const stats = await stat(path);
    if (stats.isDirectory()) {
      for (const entry of (await readdir(path)).sort()) await visit(join(path, entry), `${name}/${entry}`);
    } else {
      parts.push(name, String(stats.mode & 0o100 ? 0o755 : 0o644), (await readFile(path)).toString("latin1"));
    }
  };
  for (const path of paths) await visit(path, "");
  return keyOf(...parts);
}

/** How many entries of one kind the cache retains. The least recently used are removed. */
const MAX_ENTRIES = 5;

/**
 * Returns the cache directory for this key, and calls `build` to fill it if it does not exist. It appears atomically, so killed
 * and concurrent builds are safe.
 */
export async function cachedBuild(
  directory: string,
  key: string,
  build: (draft: string) => Promise<void>,
): Promise<string> {
  const entry = join(directory, key);
  const exists = await stat(entry).then(
    () => true,
    () => false,
  );
  if (!exists) {
    await mkdir(directory, { recursive: true });
    await removeAbandonedDrafts(directory);
    const draft = await mkdtemp(join(directory, `draft.${process.pid}.`));
    try {
      await build(draft);
      await rename(draft, entry).catch((error: NodeJS.ErrnoException) => {
        // A concurrent build of the same key finished first.
        if (error.code !== "ENOTEMPTY" && error.code !== "EEXIST") throw error;
      });
    } finally {
      await rm(draft, { recursive: true, force: true });
    }
  }
  const now = new Date();
  await utimes(entry, now, now);
  await prune(dirname(entry), entry);
  return entry;
}

/** A killed build leaves its draft. */
async function removeAbandonedDrafts(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    const pid = /^draft\.(\d+)\./.exec(name)?.[1];
    if (pid !== undefined && !existsSync(`/proc/${pid}`))
      await rm(join(directory, name), { recursive: true, force: true });
  }
}

async function prune(directory: string, used: string): Promise<void> {
  const names = (await readdir(directory)).filter((name) => /^[0-9a-f]{64}$/.test(name));
  const aged = await Promise.all(
    names.map(async (name) => ({
      path: join(directory, name),
      usedMs: (await stat(join(directory, name))).mtimeMs,
    })),
  );
  const old = aged.sort((left, right) => right.usedMs - left.usedMs).slice(MAX_ENTRIES);
  for (const { path } of old) if (path !== used) await rm(path, { recursive: true, force: true });
}
