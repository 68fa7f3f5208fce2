import { mkdir, readlink, rename, rm, symlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ENVIRONMENTS_ROOT } from "@cluster-os/api";
import { CATALOG_DIRECTORIES, type CatalogEntry } from "@cluster-os/environments/node";
import { listDirectory, writeFileIfChanged } from "@cluster-os/std/drivers";
import { READABLE } from "../drivers/files.ts";

/** Makes the catalog's directories hold exactly these entries. */
export async function applyCatalog(entries: readonly CatalogEntry[]): Promise<void> {
  await writeEntries(ENVIRONMENTS_ROOT, entries);
  const wanted = entries.map(({ path }) => join(ENVIRONMENTS_ROOT, path));
  for (const directory of CATALOG_DIRECTORIES) await prune(join(ENVIRONMENTS_ROOT, directory), wanted);
}

/** Replaces each entry atomically. */
export async function writeEntries(root: string, entries: readonly CatalogEntry[]): Promise<void> {
  for (const entry of entries) {
    const path = join(root, entry.path);
    await ("text" in entry ? writeFileIfChanged(path, entry.text, READABLE) : writeLink(path, entry.link));
  }
}

/** The version that `module load` gives, for each of the names that has one. */
export async function readDefaults(names: readonly string[]): Promise<Record<string, string>> {
  const defaults: Record<string, string> = {};
  for (const name of names) {
    const target = await linkTarget(join(ENVIRONMENTS_ROOT, "defaults", name));
    if (target !== undefined) defaults[name] = basename(target);
  }
  return defaults;
}

function linkTarget(path: string): Promise<string | undefined> {
  return readlink(path).catch(() => undefined);
}

async function writeLink(path: string, target: string): Promise<void> {
  if ((await linkTarget(path)) === target) return;
  const draft = join(dirname(path), ".new");
  await mkdir(dirname(path), { recursive: true });
  await rm(draft, { force: true });
  await symlink(target, draft);
  await rename(draft, path);
}

async function prune(directory: string, wanted: readonly string[]): Promise<void> {
  for (const name of await listDirectory(directory)) {
    const path = join(directory, name);
    if (wanted.some((entry) => entry.startsWith(`${path}/`))) await prune(path, wanted);
    else if (!wanted.includes(path)) await rm(path, { recursive: true });
  }
}
