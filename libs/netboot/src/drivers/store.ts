/** Keeps one copy of the installer on shared storage, and a local one only until that exists. Only servers write the shared copy. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { NETBOOT_NO_INSTALLER, netbootBundleMarker } from "@cluster-os/api";
import { formatSize } from "@cluster-os/disks";
import { CommandError, describeError } from "@cluster-os/std";
import { adoptedDigests } from "./adopt.ts";
import type { Digests } from "./cluster.ts";
import { verifyFiles } from "./digests.ts";
import {
  copyImage,
  DamagedError,
  extractPackages,
  IMAGE_FILES,
  imageIn,
  listBundles,
  packageNames,
  packagesOfBundle,
  readPackages,
  removeDirectory,
  type BundlePackages,
  type Image,
} from "./files.ts";
import type { NetbootHost } from "./host.ts";
import { lock } from "./lock.ts";
import type { VerifiedFiles } from "../offer.ts";

/** The copy may take this fraction of the free shared storage, which belongs to the users. */
const SHARED_FRACTION = 1 / 5;
/** Left free on the node's disk, for etcd, images and logs. */
const LOCAL_SPARE_BYTES = 3e9;

export interface Selection {
  readonly image: Image;
  readonly source: "shared" | "local";
  readonly files?: VerifiedFiles;
}

export interface SharedStore {
  readonly directory: string;
  readonly digests: Digests;
}

/** Undefined while the files or their digests are not available. */
export async function findShared(host: NetbootHost): Promise<SharedStore | undefined> {
  const directory = await host.sharedDirectory();
  try {
    return directory === undefined
      ? undefined
      : { directory, digests: await adoptedDigests(host, directory) };
  } catch (error) {
    host.log(`Shared storage is not used, because its digests cannot be read: ${describeError(error)}`);
    return undefined;
  }
}

const localPackages = (host: NetbootHost): string => join(host.state, "packages");
const sizeOf = ({ index }: BundlePackages): number =>
  index.packages.reduce((sum, { bytes }) => sum + bytes, 0);

async function fitsShared(host: NetbootHost, shared: string, bytes: number): Promise<boolean> {
  return bytes <= SHARED_FRACTION * (await host.freeBytes(shared));
}

async function requireLocalRoom(host: NetbootHost, bytes: number): Promise<void> {
  const missing = bytes + LOCAL_SPARE_BYTES - (await host.freeBytes(host.state));
  if (missing > 0)
    throw new CommandError("this node's disk is too full for the installer", {
      hint: `free ${formatSize(missing)}, or use another node`,
    });
}

async function findBundle(host: NetbootHost): Promise<BundlePackages | undefined> {
  for (const name of await listBundles(host.bundles)) {
    const found = await packagesOfBundle(
      join(host.bundles, name),
      host.version,
      await host.installedPackages(),
    );
    if (found) return found;
  }
  return undefined;
}

/** The program of cluster-os-netboot-store.service. What it cannot do now is left for the next run. */
export async function moveToShared(host: NetbootHost): Promise<void> {
  await using local = await lock(host.state, 0);
  const shared = local && (await host.sharedDirectory());
  if (shared === undefined) return;
  await adoptedDigests(host, shared);
  await using held = await lock(shared, 0);
  if (!held) return;
  const digests = await host.digests();
  await moveImage(host, { directory: shared, digests });
  const bundle = (await host.isServer()) ? await findBundle(host) : undefined;
  if (bundle && !(await hasCurrentPackages(host, join(shared, "packages"), digests))) {
    if (!(await fitsShared(host, shared, sizeOf(bundle))))
      return host.log("shared storage has no room for the packages");
    await host.recordDigest("packages", await extractPackages(bundle, join(shared, "packages")));
    host.log(`stored the packages of ${host.version}`);
  }
  await removeDirectory(localPackages(host));
  for (const name of await listBundles(host.bundles))
    await writeFile(join(host.state, netbootBundleMarker(name, host.version)), "");
}

async function hasCurrentPackages(host: NetbootHost, directory: string, digests: Digests): Promise<boolean> {
  const index = await readPackages(directory);
  if (!index || (await host.isOlder(index.release, host.version))) return false;
  return (await verifyFiles(directory, packageNames(index), digests.packages)) !== undefined;
}

async function moveImage(host: NetbootHost, { directory: shared, digests }: SharedStore): Promise<void> {
  if (!existsSync(host.localImage)) return;
  const [own, stored] = [await imageIn(host.localImage), await imageIn(join(shared, "live"))];
  const isStored =
    own &&
    stored &&
    stored.builtAt >= own.builtAt &&
    (await verifyFiles(stored.directory, IMAGE_FILES, digests.live));
  if (own && !isStored) {
    if (!(await host.isServer())) return;
    if (!(await fitsShared(host, shared, own.bytes)))
      return host.log("shared storage has no room for the installer");
    try {
      await host.recordDigest("live", await copyImage(own, join(shared, "live")));
      host.log("moved the installer to shared storage");
    } catch (error) {
      if (!(error instanceof DamagedError)) throw error;
      host.log("this node's copy of the installer is damaged; deleting it");
    }
  }
  await removeDirectory(host.localImage);
}

/** Copies an image to shared storage, or else to this node. It replaces the one there, whatever its version. */
export async function importImage(
  host: NetbootHost,
  shared: string | undefined,
  image: Image,
): Promise<Selection> {
  await using held = shared !== undefined && (await host.isServer()) ? await lock(shared, 0) : undefined;
  if (held && shared !== undefined && (await fitsShared(host, shared, image.bytes))) {
    const directory = join(shared, "live");
    const digest = await copyImage(image, directory);
    await host.recordDigest("live", digest);
    const files = await verifyFiles(directory, IMAGE_FILES, digest);
    if (!files) throw unverified(directory, digest);
    await removeDirectory(host.localImage);
    return { image: { ...image, directory }, source: "shared", files };
  }
  if (shared !== undefined && !(await host.isServer()))
    host.log("Only this node gets it. To share it with all nodes, import it on a server.");
  await requireLocalRoom(host, image.bytes);
  await mkdir(dirname(host.localImage), { recursive: true });
  await copyImage(image, host.localImage);
  return { image: { ...image, directory: host.localImage }, source: "local" };
}

function unverified(directory: string, digest: string | undefined): CommandError {
  if (digest === undefined)
    return new CommandError("no server has checked the installer in shared storage since the upgrade", {
      hint: "try again in a few minutes, or run this command on a server",
    });
  const problem =
    digest === NETBOOT_NO_INSTALLER
      ? "is damaged, or no server stored it"
      : "has changed since a server stored it";
  return new CommandError(`the installer in shared storage ${problem}`, {
    hint:
      "on a server, import the stick, its image or the ISO: cluster-os netboot start --from FILE; " +
      `if a node with version 0.2.0 stored it and you trust all nodes, FILE can be ${directory}`,
  });
}

/** Prefers an image of this node's version, then the newest, then the local one. */
export async function selectImage(
  host: NetbootHost,
  shared: SharedStore | undefined,
): Promise<Selection | undefined> {
  const [own, stored] = [
    await imageIn(host.localImage),
    shared && (await imageIn(join(shared.directory, "live"))),
  ];
  const matches = ({ release }: Image): number => Number(release === host.version);
  if (shared && stored && (!own || (matches(stored) - matches(own) || stored.builtAt - own.builtAt) > 0)) {
    host.log("Verifying the installer in shared storage ...");
    const files = await verifyFiles(stored.directory, IMAGE_FILES, shared.digests.live);
    if (files) return { image: stored, source: "shared", files };
    if (!own && host.pluggedMedium() === undefined) throw unverified(stored.directory, shared.digests.live);
    host.log("It is not used, because it does not match a digest that a server recorded.");
  }
  return own && { image: own, source: "local" };
}

/** The directory with the packages of this node's version. If none has them, it extracts this node's last bundle. */
export async function selectPackages(
  host: NetbootHost,
  shared: SharedStore | undefined,
): Promise<{ packagesDirectory: string; packageFiles?: VerifiedFiles } | undefined> {
  if (shared) {
    const packagesDirectory = join(shared.directory, "packages");
    const index = await readPackages(packagesDirectory);
    const packageFiles =
      index?.release === host.version &&
      (await verifyFiles(packagesDirectory, packageNames(index), shared.digests.packages));
    if (packageFiles) return { packagesDirectory, packageFiles };
  }
  const packagesDirectory = localPackages(host);
  if ((await readPackages(packagesDirectory))?.release === host.version) return { packagesDirectory };
  const bundle = await findBundle(host);
  if (!bundle) return undefined;
  await requireLocalRoom(host, sizeOf(bundle));
  await extractPackages(bundle, packagesDirectory);
  return { packagesDirectory };
}
