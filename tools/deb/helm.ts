import { join } from "node:path";
import { execa } from "execa";
import { goEnvironment, HOST, type Architecture } from "../architecture/index.ts";
import { CACHE, REPOSITORY } from "./args.ts";
import { cachedBuild, keyOfFiles } from "./cache.ts";

const SOURCES = join(REPOSITORY, "tools/helm");

/** Hashes helm's sources. The result is the same for every architecture. */
export function helmKey(): Promise<string> {
  return keyOfFiles(SOURCES);
}

/** Returns the path of helm, which is built from the source that tools/helm pins, and cached. By default, it runs on this host. */
export async function helm(architecture: Architecture = HOST): Promise<string> {
  const cache = join(CACHE, `helm${architecture.suffix}`);
  const directory = await cachedBuild(cache, await helmKey(), async (draft) => {
    await execa(join(SOURCES, "build.sh"), [join(draft, "program")], { env: goEnvironment(architecture) });
  });
  return join(directory, "program");
}
