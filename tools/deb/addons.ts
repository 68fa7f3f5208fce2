import { join } from "node:path";
import { execa } from "execa";
import { addonsImage } from "../images/addons.ts";
import { REGISTRY } from "../images/images.ts";
import { writeImage } from "../images/oci.ts";
import { CACHE, REPOSITORY } from "./args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "./cache.ts";
import { debianTreePath, layeredDebianTree } from "./parts.ts";

const SOURCES = join(REPOSITORY, "tools/addons");

export async function addonsImageKey(): Promise<string> {
  return keyOf(await debianTreePath(), await keyOfFiles(SOURCES, join(REPOSITORY, "tools/images")));
}

/** The image with metrics-server and the NetworkPolicy controller. Its tag changes with its sources. */
export async function buildAddonsImage(): Promise<{ readonly file: string; readonly reference: string }> {
  const key = await addonsImageKey();
  const reference = `${REGISTRY}/cluster-os/addons:${key.slice(0, 12)}`;
  const directory = await cachedBuild(join(CACHE, "addons-image"), key, async (draft) => {
    await writeImage(await addonsImage(await addonsProgram(), await layeredDebianTree(), reference), draft);
  });
  return { file: join(directory, "system-addons.tar"), reference };
}

async function addonsProgram(): Promise<string> {
  const directory = await cachedBuild(join(CACHE, "addons"), await keyOfFiles(SOURCES), async (draft) => {
    await execa(join(SOURCES, "build.sh"), [join(draft, "addons")]);
  });
  return join(directory, "addons");
}
