import { cp } from "node:fs/promises";
import { join } from "node:path";
import { bundleEntries } from "./bundle.ts";

/** The entry points of apps/installer. Each has a launcher in /usr/sbin. */
export const IMAGE_PROGRAMS = ["install", "setup", "console"] as const;

export function bundleImagePrograms(apps: string, out: string): Promise<void> {
  return bundleEntries(
    IMAGE_PROGRAMS.map((name) => ({ in: join(apps, "installer/src", name, "main.ts"), out: name })),
    out,
  );
}

/** Stages cluster-os-image below `root`. Its programs run on the Node runtime of cluster-os. */
export async function stageImage(root: string, bundled: string): Promise<void> {
  await cp(bundled, join(root, "usr/lib/cluster-os/image"), { recursive: true });
}
