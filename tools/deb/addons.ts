import { join } from "node:path";
import { addonsImage } from "../images/addons.ts";
import { REGISTRY } from "../images/images.ts";
import { writeImage } from "../images/oci.ts";
import { cacheOf, REPOSITORY } from "./args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "./cache.ts";
import { debianTree, goBuild, imageToolsKey } from "./parts.ts";

const SOURCES = join(REPOSITORY, "tools/addons");

export async function addonsImageKey(): Promise<string> {
  return keyOf(await imageToolsKey(), await keyOfFiles(SOURCES));
}

/** The tag changes with the image's sources. */
export async function addonsReference(): Promise<string> {
  return `${REGISTRY}/cluster-os/addons:${(await addonsImageKey()).slice(0, 12)}`;
}

/** Builds the image with metrics-server and the NetworkPolicy controller. */
export async function buildAddonsImage(): Promise<{ readonly file: string; readonly reference: string }> {
  const key = await addonsImageKey();
  const reference = await addonsReference();
  const directory = await cachedBuild(cacheOf("addons-image"), key, async (draft) => {
    await writeImage(await addonsImage(await addonsProgram(), await debianTree(), reference), draft);
  });
  return { file: join(directory, "system-addons.tar"), reference };
}

export async function addonsProgram(): Promise<string> {
  const directory = await cachedBuild(cacheOf("addons"), await keyOfFiles(SOURCES), async (draft) => {
    await goBuild("addons", join(draft, "addons"));
  });
  return join(directory, "addons");
}
