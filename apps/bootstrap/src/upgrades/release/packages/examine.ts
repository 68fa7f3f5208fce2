import { existsSync } from "node:fs";
import { join } from "node:path";
import { readGpus } from "@cluster-os/hardware";
import { describeError } from "@cluster-os/std";
import {
  codenameOf,
  fieldOf,
  installedPackages,
  isOlder,
  requireRoom,
  type InstalledPackage,
} from "../../dpkg.ts";
import type { BundleCheck } from "../installer.ts";
import { heldBack, localRepository, resolve } from "./apt.ts";
import { lacksArchitecture, type BundledPackage, type Manifest } from "./bundle.ts";
import type { Download } from "./download.ts";
import { requiredGpus, workingGpus } from "./drivers.ts";
import { isCeph, needsRebootFor } from "./reboot.ts";
import { isOwn, requiredBytes, usablePackages } from "./selection.ts";

/** Left by upgrade-node if a kernel that failed its trial is still installed. */
const KERNEL_PIN = "etc/default/grub.d/99-cluster-os-kernel.cfg";
const KERNEL_BYTES = 200 * 2 ** 20;

export interface InstallPlan {
  readonly check: BundleCheck;
  readonly packages: readonly BundledPackage[];
  /** The installed packages that they replace. */
  readonly replaced: readonly InstalledPackage[];
  readonly aptArguments: readonly string[];
  /** How many GPUs must work in the trial. */
  readonly gpus: number;
}

/**
 * Computes what a bundle or a download would change on the system below `root`. Writes only to `directory`, and throws to reject it.
 */
export async function examine(
  root: string,
  directory: string,
  offer: Manifest | Download,
  debian: boolean,
): Promise<InstallPlan> {
  const installed = await installedPackages(root);
  requireConfigured(installed);
  const download = "format" in offer ? undefined : offer;
  // apt would reinstall another build of the installed version.
  const usable = (
    "format" in offer ? await fromBundle(root, offer, installed, debian) : offer.packages
  ).filter((one) => !installed.some(({ name, version }) => name === one.name && version === versionOf(one)));
  const named = usable.filter((one) => isOwn(one) || download?.requested.includes(one.name));
  const apt = await localRepository(root, join(directory, "apt"), usable);
  const args = [...(debian ? ["upgrade", "--with-new-pkgs"] : ["install"]), ...named.map(({ name }) => name)];
  const resolution = await resolve(root, apt, args).catch((cause: unknown) => {
    const problem = download
      ? "the node's packages have changed since the download; repeat the update"
      : "the bundle lacks packages that this node needs; install them, or use a bundle built with DEBIAN=1";
    throw new Error(`${problem}. apt reported: ${describeError(cause)}`, { cause });
  });
  const packages = usable.filter(({ name }) => resolution.versions.has(name));
  const replaced = installed.filter(({ name }) => resolution.versions.has(name));
  await requireInstallable(root, packages, installed);
  const cards = await readGpus(root);
  const gpus = requiredGpus(cards, download?.driver);
  const debianChanges = packages.filter((one) => !isOwn(one));
  const needsReboot =
    debian &&
    (debianChanges.some((one) => needsRebootFor(one, download?.inUse)) ||
      existsSync(join(root, KERNEL_PIN)) ||
      (download?.driver !== undefined && (packages.length > 0 || workingGpus(cards) < gpus)));
  const check = {
    version: "format" in offer ? offer.version : ownVersion(installed),
    ...("format" in offer && { architectures: offer.architectures }),
    isCurrent: packages.length === 0 && !needsReboot,
    needsReboot,
    hasCeph: packages.some(isCeph),
    changes: packages.map((one) => {
      const from = replaced.find(({ name }) => name === one.name)?.version;
      return { name: one.name, ...(from !== undefined && { from }), to: versionOf(one) };
    }),
    heldBack: download?.heldBack ?? (debian ? await heldBack(root, apt, resolution, installed) : []),
  };
  return { check, packages, replaced, aptArguments: resolution.aptArguments, gpus };
}

const versionOf = ({ control }: BundledPackage): string => fieldOf(control, "Version") ?? "";

const ownVersion = (installed: readonly InstalledPackage[]): string =>
  installed.find(({ name }) => name === "cluster-os")?.version ?? "0";

export function requireConfigured(installed: readonly InstalledPackage[]): void {
  const unfinished = installed.find(({ isConfigured }) => !isConfigured);
  if (unfinished)
    throw new Error(
      `the package ${unfinished.name} is not fully installed; run: apt-get install --fix-broken`,
    );
}

async function fromBundle(
  root: string,
  manifest: Manifest,
  installed: readonly InstalledPackage[],
  debian: boolean,
): Promise<readonly BundledPackage[]> {
  const { version, upgradesFrom } = manifest;
  const current = ownVersion(installed);
  if (await isOlder(root, version, current))
    throw new Error(`a downgrade from ${current} to ${version} is not supported; use a newer bundle`);
  if (await isOlder(root, current, upgradesFrom))
    throw new Error(`${version} cannot replace ${current} directly; upgrade to ${upgradesFrom} first`);
  // A node that joins later with the bundle's version needs nothing from it.
  if (manifest.packages.length === 0 && (debian || version !== current))
    throw lacksArchitecture(manifest.architecture, "this node");
  if (debian && (manifest.hasOnlyDependencies || manifest.packages.every(isOwn)))
    throw new Error(
      "the bundle has no Debian updates; leave out --debian, or use a bundle built with DEBIAN=1",
    );
  return usablePackages(manifest, installed, await codenameOf(root));
}

async function requireInstallable(
  root: string,
  packages: readonly BundledPackage[],
  installed: readonly InstalledPackage[],
): Promise<void> {
  if (packages.length > 0) await requireRoom(root, "/var/lib", requiredBytes(packages, installed));
  if (!packages.some(({ name }) => name.startsWith("linux-image-"))) return;
  if (!existsSync(join(root, "boot/grub/grub.cfg")))
    throw new Error(
      "cannot try a new kernel, because this node does not boot with GRUB; update its kernel with apt first",
    );
  await requireRoom(root, "/boot", KERNEL_BYTES);
}
