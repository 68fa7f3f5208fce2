import { existsSync } from "node:fs";
import { chmod, copyFile, mkdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { REPOSITORY } from "./args.ts";
import { filesBelow } from "./files-below.ts";
import type { PackageName } from "./packages.ts";

export const EXAMPLES = join(REPOSITORY, "docs/examples");

/** The files that a package installs unchanged, laid out as on a node. */
export function staticFilesOf(name: PackageName): string {
  return join(REPOSITORY, "infra/deb", name, "root");
}

export async function stageStaticFiles(root: string, name: PackageName): Promise<void> {
  await copyTree(staticFilesOf(name), root);
  // Not below /usr/share/doc, which small installations leave out.
  if (name === "cluster-os") await copyTree(EXAMPLES, join(root, "usr/share/cluster-os/examples"));
}

async function copyTree(sources: string, root: string): Promise<void> {
  if (!existsSync(sources)) return;
  for (const path of await filesBelow(sources)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await copyFile(join(sources, path), join(root, path));
    await chmod(join(root, path), modeOf(path, (await stat(join(sources, path))).mode));
  }
}

/** Normalizes a file's mode, which in a checkout depends on the user's umask. */
function modeOf(path: string, checkedOut: number): number {
  if (path.startsWith("etc/sudoers.d/")) return 0o440;
  return checkedOut & 0o100 ? 0o755 : 0o644;
}
