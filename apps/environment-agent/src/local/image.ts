/** The node's own copies of images. */
import { rm, stat } from "node:fs/promises";
import { uptime } from "node:os";
import {
  ENVIRONMENT_FILES,
  EnvironmentId,
  EnvironmentManifest,
  environmentPrefix,
  ENVIRONMENTS_RUN_DIRECTORY,
  ENVIRONMENTS_STATE_DIRECTORY,
} from "@cluster-os/api";
import { ignoreMissing, listDirectory, readJsonIfValid } from "@cluster-os/std/drivers";
import { z } from "zod";
import { digestOf, hasCode, removeTrees, writeJson } from "../drivers/files.ts";
import { isMounted, mount, unmount } from "../drivers/mounts.ts";
import { removeVolume } from "./volume.ts";

export const IMAGES_DIRECTORY = `${ENVIRONMENTS_STATE_DIRECTORY}/images`;

/** A failing disk changes a file's content but not its times, so an unchanged image is read again after a day. */
const VERIFY_EVERY_S = 86_400;

const Verified = z.object({ digest: z.string(), fingerprint: z.string(), uptime: z.number() });

export const localDirectory = (id: string): string => `${IMAGES_DIRECTORY}/${id}`;
const imagePath = (id: string): string => `${localDirectory(id)}/${ENVIRONMENT_FILES.image}`;
const verifiedPath = (id: string): string => `${ENVIRONMENTS_RUN_DIRECTORY}/verified/${id}`;
/** Holds the inode of the file that is mounted. */
const mountedPath = (id: string): string => `${ENVIRONMENTS_RUN_DIRECTORY}/mounted/${id}`;

export async function localIds(): Promise<readonly string[]> {
  return (await listDirectory(IMAGES_DIRECTORY)).filter((name) => EnvironmentId.safeParse(name).success);
}

/**
 * The manifest of an intact copy, otherwise undefined. Only fetchImage writes that manifest, and only with the digest of the
 * desired state. The copy stays valid if a rebuild later gives the version another digest.
 */
export async function verifyLocal(id: string): Promise<EnvironmentManifest | undefined> {
  try {
    const manifest = await readJsonIfValid(
      `${localDirectory(id)}/${ENVIRONMENT_FILES.manifest}`,
      EnvironmentManifest,
    );
    if (manifest?.id !== id) return undefined;
    const fingerprint = await fingerprintOf(imagePath(id));
    const last = await readJsonIfValid(verifiedPath(id), Verified);
    if (
      last?.digest === manifest.digest &&
      last.fingerprint === fingerprint &&
      uptime() - last.uptime < VERIFY_EVERY_S
    )
      return manifest;
    if ((await digestOf(imagePath(id))) !== manifest.digest) return undefined;
    await recordVerified(manifest, fingerprint);
    return manifest;
  } catch (error) {
    return hasCode(error, "EIO") ? undefined : ignoreMissing(error);
  }
}

/** Changes with every write to the file. */
export async function fingerprintOf(path: string): Promise<string> {
  const { ino, size, ctimeNs } = await stat(path, { bigint: true });
  return [ino, size, ctimeNs].join();
}

/** The record does not survive a boot. */
export function recordVerified({ id, digest }: EnvironmentManifest, fingerprint: string): Promise<void> {
  return writeJson(verifiedPath(id), { digest, fingerprint, uptime: uptime() });
}

/** Mounts a verified copy. Returns false if it was mounted already. */
export async function mountLocal(id: string): Promise<boolean> {
  const prefix = environmentPrefix(id);
  const inode = String((await stat(imagePath(id), { bigint: true })).ino);
  if (await isMounted(prefix)) {
    if ((await readJsonIfValid(mountedPath(id), z.string())) === inode) return false;
    // If the mount of a damaged copy is busy, the new one covers it. Running programs then open intact files.
    await removeVolume(id);
    await unmount(prefix);
  }
  await mount(["--types", "squashfs", "--options", "ro,loop,nodev,nosuid"], imagePath(id), prefix);
  await writeJson(mountedPath(id), inode);
  return true;
}

/** Returns false, and keeps the copy, if it is busy. */
export async function removeLocal(id: string): Promise<boolean> {
  if (!(await unmount(environmentPrefix(id))) || !(await removeVolume(id))) return false;
  await discardLocal(id);
  return true;
}

/** Deletes the files. A mount keeps its content until it is unmounted. */
export async function discardLocal(id: string): Promise<void> {
  for (const path of [verifiedPath(id), mountedPath(id)]) await rm(path, { force: true });
  await removeTrees(localDirectory(id));
}
