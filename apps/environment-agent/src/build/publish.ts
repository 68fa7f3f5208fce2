import { existsSync } from "node:fs";
import { mkdir, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ENVIRONMENT_FILES, EnvironmentManifest } from "@cluster-os/api";
import { parseJson } from "@cluster-os/environments/node";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import {
  copyWithDigest,
  flushDirectory,
  hasCode,
  READABLE,
  removeTrees,
  writeJson,
} from "../drivers/files.ts";
import { claimStored, draftPath, removeStored, requireStore, storedPath } from "../store/store.ts";
import { openBuilderFile, OUTPUT, readBuilderText } from "./workspace.ts";

/** Copies the builder's output to the store. An intact stored image of that ID stays, because nodes may have mounted it. */
export async function publish(): Promise<EnvironmentManifest> {
  const manifest = parseJson(await readBuilderText(OUTPUT, ENVIRONMENT_FILES.manifest), EnvironmentManifest);
  if (!manifest) throw new Error("the builder left no valid manifest");
  await requireStore();
  const target = storedPath(manifest.id);
  if (existsSync(target)) {
    const stored = await claimStored(manifest.id);
    if (stored) return stored;
    await removeStored(target);
  }
  const draft = draftPath();
  try {
    await fillDraft(draft, manifest);
    await mkdir(dirname(target), { recursive: true });
    await rename(draft, target);
    await flushDirectory(dirname(target));
    return manifest;
  } catch (error) {
    await removeTrees(draft);
    const fromOtherNode = hasCode(error, "ENOTEMPTY", "EEXIST") && (await claimStored(manifest.id));
    if (fromOtherNode) return fromOtherNode;
    throw error;
  }
}

async function fillDraft(draft: string, manifest: EnvironmentManifest): Promise<void> {
  await mkdir(draft, { recursive: true });
  await using image = await openBuilderFile(OUTPUT, ENVIRONMENT_FILES.image);
  if (
    (await image.stat()).size !== manifest.sizeBytes ||
    (await copyWithDigest(image, join(draft, ENVIRONMENT_FILES.image))) !== manifest.digest
  )
    throw new Error("the built image does not match its manifest; check the node's disk and memory");
  for (const name of [ENVIRONMENT_FILES.lock, ENVIRONMENT_FILES.explicitLock]) {
    const text = await readBuilderText(OUTPUT, name);
    if (text === undefined) throw new Error(`the builder left no ${name}`);
    await writeFileAtomic(join(draft, name), text, READABLE);
  }
  await writeJson(join(draft, ENVIRONMENT_FILES.manifest), manifest);
}
