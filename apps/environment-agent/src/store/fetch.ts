import { mkdir, open, rename, statfs } from "node:fs/promises";
import { join } from "node:path";
import { ENVIRONMENT_FILES, type EnvironmentImage } from "@cluster-os/api";
import { ignoreMissing } from "@cluster-os/std/drivers";
import { copyWithDigest, flushDirectory, hasCode, removeTrees, writeJson } from "../drivers/files.ts";
import { fingerprintOf, IMAGES_DIRECTORY, localDirectory, recordVerified } from "../local/image.ts";
import { readStoredManifest, requireStore, storedPath } from "./store.ts";

const MIB = 1 << 20;
/** An image never takes the last of the disk, which etcd and slurmd need. */
const RESERVE_BYTES = 512 * MIB;
const DRAFT = join(IMAGES_DIRECTORY, ".draft");

/** Copies an image from the store to this node. The copy appears only once it is complete, verified and on disk. */
export async function fetchImage(image: EnvironmentImage): Promise<void> {
  await requireStore();
  await removeTrees(DRAFT);
  try {
    await mkdir(DRAFT, { recursive: true });
    const { bavail, bsize } = await statfs(DRAFT);
    if (bavail * bsize < image.sizeBytes + RESERVE_BYTES) throw diskFull(image);
    await copyToDraft(image);
    await rename(DRAFT, localDirectory(image.id));
    await flushDirectory(IMAGES_DIRECTORY);
  } catch (error) {
    await removeTrees(DRAFT);
    throw hasCode(error, "ENOSPC") ? diskFull(image) : error;
  }
}

async function copyToDraft({ id, digest }: EnvironmentImage): Promise<void> {
  const manifest = await readStoredManifest(id);
  const copy = join(DRAFT, ENVIRONMENT_FILES.image);
  await using source = await open(join(storedPath(id), ENVIRONMENT_FILES.image)).catch(ignoreMissing);
  if (!source || manifest?.digest !== digest || (await copyWithDigest(source, copy)) !== digest)
    throw new Error(
      `the image in ${storedPath(id)} is missing or does not match its digest; change spec.revision to build it again, or import it again`,
    );
  await writeJson(join(DRAFT, ENVIRONMENT_FILES.manifest), manifest);
  await recordVerified(manifest, await fingerprintOf(copy));
}

function diskFull({ sizeBytes }: EnvironmentImage): Error {
  const needed = Math.ceil((sizeBytes + RESERVE_BYTES) / MIB);
  return new Error(
    `the node's disk is full: the image needs ${needed} MiB free in ${IMAGES_DIRECTORY}; free some space or remove an environment`,
  );
}
