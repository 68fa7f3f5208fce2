import { existsSync } from "node:fs";
import { readFile, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { BundleCheck } from "../installer.ts";
import { resolvePackages } from "./apt.ts";
import type { BundledPackage, Manifest } from "./bundle.ts";
import { fieldOf, installedPackages, isOlder, type InstalledPackage } from "./host.ts";
import { isOwn, requiredBytes, usablePackages } from "./selection.ts";

/** Left by upgrade-node after a kernel failed its trial. */
const KERNEL_PIN = "etc/default/grub.d/99-cluster-os-kernel.cfg";
const KERNEL_BYTES = 200 * 2 ** 20;

export interface InstallPlan extends BundleCheck {
  readonly changes: readonly BundledPackage[];
  readonly aptArguments: readonly string[];
}

/**
 * Computes what a bundle would change on the system below `root`. Writes only to `directory`, and throws to reject the bundle.
 */
export async function examine(
  root: string,
  directory: string,
  manifest: Manifest,
  debian: boolean,
): Promise<InstallPlan> {
  const installed = await installedPackages(root);
  await requireUpgradable(root, manifest, installed);
  if (debian && manifest.packages.every(isOwn))
    throw new Error(
      "the bundle has no Debian updates; leave out --debian, or use a bundle built with DEBIAN=1",
    );
  const suite = /^VERSION_CODENAME="?(\w+)/m.exec(await readFile(join(root, "etc/os-release"), "utf8"))?.[1];
  // apt would reinstall another build of the installed version.
  const usable = usablePackages(manifest, installed, suite).filter(
    (one) =>
      !installed.some(
        ({ name, version }) => name === one.name && version === fieldOf(one.control, "Version"),
      ),
  );
  const aptArguments = [
    ...(debian ? ["upgrade", "--with-new-pkgs"] : ["install"]),
    ...usable.filter(isOwn).map(({ name }) => name),
  ];
  const changes = await resolvePackages(root, join(directory, "apt"), usable, aptArguments);
  if (changes.length > 0) await requireRoom(root, "/var/lib", requiredBytes(changes, installed));
  if (changes.some(({ name }) => name.startsWith("linux-image-"))) {
    if (!existsSync(join(root, "boot/grub/grub.cfg")))
      throw new Error(
        "cannot try a new kernel, because this node does not boot with GRUB; leave out --debian",
      );
    await requireRoom(root, "/boot", KERNEL_BYTES);
  }
  // Running programs keep their old libraries until they restart.
  const needsReboot = debian && (!changes.every(isOwn) || existsSync(join(root, KERNEL_PIN)));
  return {
    version: manifest.version,
    isCurrent: changes.length === 0 && !needsReboot,
    needsReboot,
    changes,
    aptArguments,
  };
}

async function requireUpgradable(
  root: string,
  { version, upgradesFrom }: Manifest,
  installed: readonly InstalledPackage[],
): Promise<void> {
  const unfinished = installed.find(({ isConfigured }) => !isConfigured);
  if (unfinished)
    throw new Error(
      `the package ${unfinished.name} is not fully installed; run: apt-get install --fix-broken`,
    );
  const current = installed.find(({ name }) => name === "cluster-os")?.version ?? "0";
  if (await isOlder(root, version, current))
    throw new Error(`a downgrade from ${current} to ${version} is not supported; use a newer bundle`);
  if (await isOlder(root, current, upgradesFrom))
    throw new Error(`${version} cannot replace ${current} directly; upgrade to ${upgradesFrom} first`);
}

async function requireRoom(root: string, path: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(join(root, path));
  const missingMib = Math.ceil((bytes - bavail * bsize) / 2 ** 20);
  if (missingMib > 0)
    throw new Error(`too little disk space for the upgrade; free ${missingMib} MiB in ${path}`);
}
