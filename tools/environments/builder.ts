/** Runs the environment builder of this checkout. */
import { globSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { CACHE, REPOSITORY } from "../deb/args.ts";
import { cachedBuild, keyOf, keyOfFiles } from "../deb/cache.ts";

export const BUILDER_SOURCES = join(REPOSITORY, "apps/environment-builder");
export const BUILDER = join(BUILDER_SOURCES, "run");

/** The files that the package installs, relative to {@link BUILDER_SOURCES}. */
export function builderFiles(): string[] {
  return ["run", ...globSync("cluster_os_builder/*.py", { cwd: BUILDER_SOURCES }).sort()];
}

/** A hash of the builder and its libraries. */
export async function builderKey(): Promise<string> {
  const files = [...builderFiles(), "libraries.sh", "requirements.txt"];
  return keyOf(...files, await keyOfFiles(...files.map((file) => join(BUILDER_SOURCES, file))));
}

/** A directory of indexed channels with the packages of the requests. Needs their channels, unless it is cached. */
export async function buildMirror(requests: readonly object[]): Promise<string> {
  const key = keyOf(JSON.stringify(requests), await builderKey());
  const mirror = await cachedBuild(join(CACHE, "environments/mirror"), key, async (draft) => {
    const work = join(draft, "work");
    const args = ["mirror", "--work", work, "--out", join(draft, "channels")];
    for (const [index, request] of requests.entries()) {
      const file = join(draft, `request-${index}.json`);
      await writeFile(file, JSON.stringify(request));
      args.push("--request", file);
    }
    await execa(BUILDER, args, { stdout: "ignore" });
    await rm(work, { recursive: true });
  });
  return join(mirror, "channels");
}
