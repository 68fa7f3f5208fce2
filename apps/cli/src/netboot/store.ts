/** Keeps one copy of the installer on shared storage, and a local one only until that exists. */
import { existsSync } from "node:fs";
import { mkdir, open, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { netbootBundleMarker } from "@cluster-os/api";
import { formatSize } from "@cluster-os/disks";
import { execa } from "execa";
import { CommandError } from "../command.ts";
import {
  copyImage,
  DamagedError,
  extractPackages,
  listBundles,
  packagesOfBundle,
  readImage,
  readPackages,
  removeDirectory,
  type BundlePackages,
  type Image,
} from "./files.ts";
import type { NetbootHost } from "./host.ts";

/** The copy may take this fraction of the free shared storage, which belongs to the users. */
const SHARED_FRACTION = 1 / 5;
/** Left free on the node's disk, for etcd, images and logs. */
const LOCAL_SPARE_BYTES = 3e9;

export interface Selection {
  readonly image: Image;
  readonly source: "shared" | "local";
}

/** Takes the lock of a directory, which it creates. Undefined if another process has it for longer than `waitSeconds`. */
export async function lock(directory: string, waitSeconds: number): Promise<AsyncDisposable | undefined> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const file = await open(join(directory, "lock"), "w", 0o600);
  // The lock belongs to the open file, and so outlives flock.
  const { failed } = await execa("flock", [`--timeout=${waitSeconds}`, "0"], {
    stdin: file.fd as 0,
    reject: false,
  });
  return failed ? void (await file.close()) : file;
}

const localPackages = (host: NetbootHost): string => join(host.state, "packages");
const sizeOf = ({ index }: BundlePackages): number =>
  index.packages.reduce((sum, { bytes }) => sum + bytes, 0);

async function imageIn(directory: string): Promise<Image | undefined> {
  const image = await readImage(directory);
  return typeof image === "string" ? undefined : image;
}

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
  await using held = await lock(shared, 0);
  if (!held) return;
  await moveImage(host, shared);
  const bundle = await findBundle(host);
  const stored = readPackages(join(shared, "packages"))?.release;
  if (bundle && (stored === undefined || (await host.isOlder(stored, host.version)))) {
    if (!(await fitsShared(host, shared, sizeOf(bundle))))
      return host.log("shared storage has no room for the packages");
    await extractPackages(bundle, join(shared, "packages"));
    host.log(`stored the packages of ${host.version}`);
  }
  await removeDirectory(localPackages(host));
  for (const name of await listBundles(host.bundles))
    await writeFile(join(host.state, netbootBundleMarker(name, host.version)), "");
}

async function moveImage(host: NetbootHost, shared: string): Promise<void> {
  if (!existsSync(host.localImage)) return;
  const [own, stored] = [await imageIn(host.localImage), await imageIn(join(shared, "live"))];
  if (own && own.builtAt > (stored?.builtAt ?? -1)) {
    if (!(await fitsShared(host, shared, own.bytes)))
      return host.log("shared storage has no room for the installer");
    try {
      await copyImage(own, join(shared, "live"));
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
  const copy = async (directory: string, source: Selection["source"]): Promise<Selection> => {
    await copyImage(image, directory);
    return { image: { ...image, directory }, source };
  };
  await using held = shared === undefined ? undefined : await lock(shared, 0);
  if (held && shared !== undefined && (await fitsShared(host, shared, image.bytes))) {
    const selection = await copy(join(shared, "live"), "shared");
    await removeDirectory(host.localImage);
    return selection;
  }
  await requireLocalRoom(host, image.bytes);
  await mkdir(dirname(host.localImage), { recursive: true });
  return copy(host.localImage, "local");
}

/** Prefers an image of this node's version, then the newest, then the local one. */
export async function selectImage(
  host: NetbootHost,
  shared: string | undefined,
): Promise<Selection | undefined> {
  const candidates = [
    { image: await imageIn(host.localImage), source: "local" as const },
    {
      image: shared === undefined ? undefined : await imageIn(join(shared, "live")),
      source: "shared" as const,
    },
  ];
  const matches = ({ image }: Selection): number => Number(image.release === host.version);
  return candidates
    .flatMap(({ image, source }) => (image ? [{ image, source }] : []))
    .sort((left, right) => matches(right) - matches(left) || right.image.builtAt - left.image.builtAt)[0];
}

/** The directory with the packages of this node's version. If none has them, it extracts this node's last bundle. */
export async function selectPackages(
  host: NetbootHost,
  shared: string | undefined,
): Promise<string | undefined> {
  const directories = [...(shared === undefined ? [] : [join(shared, "packages")]), localPackages(host)];
  const found = directories.find((directory) => readPackages(directory)?.release === host.version);
  const bundle = found === undefined ? await findBundle(host) : undefined;
  if (!bundle) return found;
  await requireLocalRoom(host, sizeOf(bundle));
  await extractPackages(bundle, localPackages(host));
  return localPackages(host);
}
