import { join } from "node:path";
import { execa } from "execa";
import { CACHE, REPOSITORY } from "./args.ts";
import { cachedBuild, keyOfFiles } from "./cache.ts";

/** Returns the path of helm, which is built from the source that tools/helm pins, and cached. */
export async function helm(): Promise<string> {
  const sources = join(REPOSITORY, "tools/helm");
  const directory = await cachedBuild(join(CACHE, "helm"), await keyOfFiles(sources), async (draft) => {
    await execa(join(sources, "build.sh"), [join(draft, "program")]);
  });
  return join(directory, "program");
}
