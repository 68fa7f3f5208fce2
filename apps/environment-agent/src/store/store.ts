/** The store in the shared file system. Any call here can block, so the command `sync` makes none. */
import { randomUUID } from "node:crypto";
import { rename, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import {
  CONDA_PLATFORMS,
  ENVIRONMENT_FILES,
  EnvironmentManifest,
  ENVIRONMENTS_STORE_DIRECTORY,
  environmentStorePath,
  STORAGE_MOUNT_POINT,
  type EnvironmentRemoval,
} from "@cluster-os/api";
import { imageArchitecture } from "@cluster-os/environments/node";
import { ignoreMissing, listDirectory, readJsonIfValid } from "@cluster-os/std/drivers";
import { digestOf, removeTrees } from "../drivers/files.ts";
import { readMounts } from "../drivers/mounts.ts";

/** The locks that the attempts of one build share. A finished version has its own copy. */
export const LOCKS_DIRECTORY = join(ENVIRONMENTS_STORE_DIRECTORY, "locks");

/** The source of the placeholder that is mounted while the shared file system is not. */
const PLACEHOLDER = "cluster-os-guard";
const DAY_MS = 86_400_000;

/** The directory with a version's image for this node's architecture. */
export function storedPath(id: string): string {
  return environmentStorePath(id, imageArchitecture());
}

export async function isStoreMounted(): Promise<boolean> {
  return (await readMounts()).some(
    ({ source, target }) => target === STORAGE_MOUNT_POINT && source !== PLACEHOLDER,
  );
}

export async function requireStore(): Promise<void> {
  if (!(await isStoreMounted()))
    throw new Error("the shared file system is not mounted on the node; run cluster-os doctor");
}

/** An unused path in the store. What a failed node leaves there is deleted after a day. */
export function draftPath(): string {
  return join(ENVIRONMENTS_STORE_DIRECTORY, `.draft-${randomUUID()}`);
}

export async function readStoredManifest(id: string): Promise<EnvironmentManifest | undefined> {
  const manifest = await readJsonIfValid(
    join(storedPath(id), ENVIRONMENT_FILES.manifest),
    EnvironmentManifest,
  );
  return manifest?.id === id && manifest.platform === CONDA_PLATFORMS[imageArchitecture()]
    ? manifest
    : undefined;
}

/** Protects a stored version from earlier requests to remove it. Returns its manifest if the image is intact. */
export async function claimStored(id: string): Promise<EnvironmentManifest | undefined> {
  await utimes(storedPath(id), new Date(), new Date()).catch(ignoreMissing);
  const manifest = await readStoredManifest(id);
  const image = join(storedPath(id), ENVIRONMENT_FILES.image);
  if (!manifest || (await digestOf(image)) !== manifest.digest) return undefined;
  return { ...manifest, sizeBytes: (await stat(image)).size };
}

/** Several nodes may do this at once: only one rename succeeds. */
export async function removeStored(path: string): Promise<void> {
  const trash = draftPath();
  await rename(path, trash).catch(ignoreMissing);
  await removeTrees(trash);
}

/** Deletes retired versions, and what interrupted builds and imports left behind. */
export async function cleanStore(retired: readonly EnvironmentRemoval[]): Promise<void> {
  for (const { id, at, architecture = imageArchitecture() } of retired)
    await removeIfOlder(environmentStorePath(id, architecture), Date.parse(at));
  for (const name of await listDirectory(ENVIRONMENTS_STORE_DIRECTORY)) {
    if (name.startsWith("."))
      await removeIfOlder(join(ENVIRONMENTS_STORE_DIRECTORY, name), Date.now() - DAY_MS);
  }
  for (const name of await listDirectory(LOCKS_DIRECTORY))
    await removeIfOlder(join(LOCKS_DIRECTORY, name), Date.now() - 30 * DAY_MS);
}

async function removeIfOlder(path: string, limitMs: number): Promise<void> {
  const found = await stat(path).catch(ignoreMissing);
  if (found && found.mtimeMs < limitMs) await removeStored(path);
}
