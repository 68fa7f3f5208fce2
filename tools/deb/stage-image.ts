import { chmod, cp, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { REPOSITORY } from "./args.ts";
import { bundleEntries } from "./bundle.ts";
import { stageDocumentation, stageUnits } from "./stage.ts";
import type { Units } from "./units.ts";

/** The files that cluster-os-image installs unchanged, laid out as on a node. */
export const IMAGE_FILES = join(REPOSITORY, "infra/deb/cluster-os-image/root");

/** The entry points of apps/installer. Each has a launcher in /usr/sbin. */
export const IMAGE_PROGRAMS = ["install", "setup", "console"] as const;

export function bundleImagePrograms(apps: string, out: string): Promise<void> {
  return bundleEntries(
    IMAGE_PROGRAMS.map((name) => ({ in: join(apps, "installer/src", name, "main.ts"), out: name })),
    out,
  );
}

/** Lays out cluster-os-image below `root`. Its programs run on the Node runtime of cluster-os. */
export async function stageImage(root: string, units: Units, bundled: string): Promise<void> {
  await cp(IMAGE_FILES, root, { recursive: true });
  // The modes in a checkout depend on the umask of whoever cloned it.
  for (const path of ["", ...(await readdir(root, { recursive: true }))]) {
    const { mode } = await stat(join(root, path));
    await chmod(join(root, path), mode & 0o100 ? 0o755 : 0o644);
  }
  await cp(bundled, join(root, "usr/lib/cluster-os/image"), { recursive: true });
  await stageUnits(root, units);
  await stageDocumentation(root, "cluster-os-image");
}
