/** The two sets of files that network boot serves: the stick's /live directory, and the packages of an upgrade bundle. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { z } from "zod";
import { CommandError } from "../command.ts";
import { readJson } from "./offer.ts";

const SQUASHFS = "filesystem.squashfs";
export const IMAGE_FILES = [
  "boot.ipxe",
  "vmlinuz",
  "initrd.img",
  "fetch-medium.cpio",
  "filesystem.json",
  SQUASHFS,
];
export const PACKAGE_INDEX = "packages.json";

const Sha256 = z.string().regex(/^[0-9a-f]{64}$/);
const Version = z.string().regex(/^\d[A-Za-z0-9.+~-]{0,63}$/);
const ImageManifest = z.object({
  version: z.literal(1),
  sha256: Sha256,
  bytes: z.int().min(4096),
  release: Version.optional(),
});
const PackageIndex = z.object({
  version: z.literal(1),
  release: Version,
  packages: z.array(
    z.object({ file: z.string().regex(/^[a-z0-9][a-z0-9.+-]*\.deb$/), sha256: Sha256, bytes: z.int() }),
  ),
});
export type PackageIndex = z.infer<typeof PackageIndex>;
/** The part of a bundle's manifest that lists its x86 packages. */
const BundleManifest = z.object({
  version: Version,
  packages: z.array(
    z.object({
      name: z.string().regex(/^[a-z0-9][a-z0-9.+-]+$/),
      size: z.int(),
      sha256: Sha256,
      control: z.string(),
    }),
  ),
});

export interface Image {
  readonly directory: string;
  readonly sha256: string;
  /** The size of all its files. */
  readonly bytes: number;
  readonly release: string | undefined;
  /** Unix seconds. */
  readonly builtAt: number;
}

export class DamagedError extends CommandError {}

/** Checks that an image is complete, but not its checksum. Returns why it cannot be served if it is not. */
export async function readImage(directory: string): Promise<Image | string> {
  const manifest = readJson(join(directory, "filesystem.json"), ImageManifest);
  if (!manifest) return "it has no valid live/filesystem.json";
  const sizes = new Map<string, number>();
  for (const name of IMAGE_FILES) {
    const file = await stat(join(directory, name)).catch(() => undefined);
    if (!file?.isFile() || file.size === 0)
      return name === "boot.ipxe" ? "its release has no network boot" : `live/${name} is missing`;
    sizes.set(name, file.size);
  }
  if (sizes.get(SQUASHFS) !== manifest.bytes) return `live/${SQUASHFS} has the wrong size`;
  await using squashfs = await open(join(directory, SQUASHFS));
  // The superblock has the creation time at byte 8.
  const builtAt = (await squashfs.read(Buffer.alloc(4), 0, 4, 8)).buffer.readUInt32LE();
  const bytes = [...sizes.values()].reduce((sum, size) => sum + size);
  return { directory, sha256: manifest.sha256, bytes, release: manifest.release, builtAt };
}

export function copyImage(image: Image, target: string): Promise<void> {
  return replaceDirectory(target, async (draft) => {
    for (const name of IMAGE_FILES) {
      const source = () => createReadStream(join(image.directory, name), { highWaterMark: 4 << 20 });
      const sha256 = await write(source, join(draft, name));
      if (name === SQUASHFS && sha256 !== image.sha256)
        throw new DamagedError(`the installer's ${SQUASHFS} has a wrong checksum`, {
          hint: "download the stick's image again, and pass it with --from",
        });
    }
  });
}

export function readPackages(directory: string): PackageIndex | undefined {
  return readJson(join(directory, PACKAGE_INDEX), PackageIndex);
}

export interface BundlePackages {
  readonly bundle: string;
  readonly index: PackageIndex;
}

export async function listBundles(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(() => [])).filter((name) => name.endsWith(".bundle"));
}

/**
 * Lists a bundle's Debian packages, and those of Cluster-OS that this node runs: `installed` has lines of name and version.
 * That leaves out another Kubernetes version, which a bundle may contain. Undefined unless the bundle is of `release`.
 */
export async function packagesOfBundle(
  bundle: string,
  release: string,
  installed: readonly string[],
): Promise<BundlePackages | undefined> {
  const manifest = BundleManifest.parse(
    JSON.parse((await execa("tar", extracting(bundle, "manifest.json"))).stdout),
  );
  const packages = manifest.packages
    .filter(
      ({ name, control }) =>
        !/^cluster-os(-|$)/.test(name) ||
        installed.includes(`${name} ${/^Version: (.*)$/m.exec(control)?.[1]}`),
    )
    .map(({ name, sha256, size }) => ({ file: `${name}.deb`, sha256, bytes: size }));
  return manifest.version === release && packages.length > 0
    ? { bundle, index: { version: 1, release, packages } }
    : undefined;
}

export function extractPackages({ bundle, index }: BundlePackages, target: string): Promise<void> {
  return replaceDirectory(target, async (draft) => {
    for (const { file, sha256 } of index.packages) {
      const source = () =>
        execa("tar", extracting(bundle, file), { buffer: false, reject: false, stderr: "ignore" }).stdout;
      if ((await write(source, join(draft, file))) !== sha256)
        throw new DamagedError(`${file} in ${bundle} has a wrong checksum`, { hint: "remove that bundle" });
    }
    await writeFileAtomic(join(draft, PACKAGE_INDEX), JSON.stringify(index), { mode: 0o600 });
  });
}

function extracting(bundle: string, member: string): string[] {
  return ["--extract", "--to-stdout", "--occurrence", "--force-local", `--file=${bundle}`, member];
}

/** Writes and flushes a file, and returns its SHA-256. The source is opened late, because unread output of a process is lost. */
async function write(source: () => AsyncIterable<Buffer>, path: string): Promise<string> {
  await using file = await open(path, "w", 0o600);
  const hash = createHash("sha256");
  for await (const chunk of source()) {
    hash.update(chunk);
    await file.appendFile(chunk);
  }
  await file.sync();
  return hash.digest("hex");
}

/** After a crash, `target` is complete or absent. The caller must hold the lock of its directory. */
async function replaceDirectory(target: string, fill: (draft: string) => Promise<void>): Promise<void> {
  const draft = `${target}.draft`;
  await rm(draft, { recursive: true, force: true });
  await mkdir(draft, { recursive: true, mode: 0o700 });
  try {
    await fill(draft);
    await removeDirectory(target);
    await rename(draft, target);
    await using parent = await open(join(target, ".."));
    await parent.sync();
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

/** Renames it first, so that no reader finds a part of it. */
export async function removeDirectory(directory: string): Promise<void> {
  const old = `${directory}.old`;
  await rm(old, { recursive: true, force: true });
  await rename(directory, old).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
  });
  await rm(old, { recursive: true, force: true });
}
