/** The builder's part of the package cluster-os-environments. */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { keyOf, keyOfFiles } from "../deb/cache.ts";
import { BUILDER_SOURCES, builderFiles, builderKey } from "./builder.ts";

/** A hash of everything that {@link stageBuilder} writes. */
export async function stagedBuilderKey(): Promise<string> {
  return keyOf(TARGET.uname, await builderKey(), await keyOfFiles(import.meta.filename));
}

/** Lays out the builder and its libraries below the package's `root`. */
export async function stageBuilder(root: string): Promise<void> {
  const out = join(root, "usr/lib/cluster-os/environment-builder");
  const { stdout: libraries } = await execa(join(BUILDER_SOURCES, "libraries.sh"), [TARGET.uname], {
    stderr: "inherit",
  });
  await cp(libraries, join(out, "libraries"), { recursive: true });
  for (const file of builderFiles()) await cp(join(BUILDER_SOURCES, file), join(out, file));
  // The modes in a checkout depend on the umask of the user who cloned it.
  await execa("chmod", ["--recursive", "u=rwX,go=rX", out]);
}
