/**
 * The file that `cluster-os upgrade` takes: a tar archive of manifest.json, its optional signature, NAME.deb for each package
 * for amd64, and ARCHITECTURE/NAME.deb for the others.
 *
 *     [SIGNING_KEY=FILE] node tools/release/bundle.ts OUT.bundle PACKAGE.deb...
 */
import { mkdir, mkdtemp, mkdtempDisposable, readdir, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { debianComponents, type Component } from "../licenses/components.ts";
import { dependenciesOf, downloadNewDependencies, isNew } from "./dependencies.ts";
import { ReleaseError } from "./error.ts";
import { digestOf } from "./files.ts";
import { fingerprintOf, sign } from "./sign.ts";

const MANIFEST = "manifest.json";
/** Nodes cannot transfer a bundle of 2 GiB. The rest is for the manifest and tar's headers. */
const MAX_PACKAGE_BYTES = 2 ** 31 - 2 ** 23;
/** The architecture whose packages are at the paths that release 0.1.0 reads. */
const BASE_ARCHITECTURE = "amd64";

interface Package {
  readonly file: string;
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  readonly size: number;
  readonly sha256: string;
  readonly control: string;
}

/** Adds the new dependencies that `debs` lack, which needs a Debian mirror, and returns them. */
export async function writeBundle(
  out: string,
  debs: readonly string[],
  signingKey?: string,
): Promise<readonly Component[]> {
  const directory = await mkdtemp(join(tmpdir(), "cluster-os-bundle-"));
  await using downloads = await mkdtempDisposable(join(tmpdir(), "cluster-os-dependencies-"));
  try {
    await requireTransferable(debs);
    const given: Package[] = [];
    for (const deb of debs) given.push(await describePackage(deb));
    const added = await missingDependencies(given, downloads.path);
    await requireTransferable([...given, ...added].map(({ file }) => file));
    const { version, lists } = byArchitecture([...given, ...added]);
    const entries = [...lists].map(([name, list]) => [name, list.map(manifestEntry)] as const);
    const { [BASE_ARCHITECTURE]: packages = [], ...others } = Object.fromEntries(entries);
    const manifest = {
      // Release 0.1.0 reads only `packages`, and must reject a bundle that has none there.
      format: packages.length > 0 ? 1 : 2,
      version,
      upgradesFrom: upgradesFrom(version),
      suite: "trixie",
      ...(added.length > 0 && given.every(isOwn) && { hasOnlyDependencies: true }),
      packages,
      ...(Object.keys(others).length > 0 && { architectures: others }),
    };
    await writeFile(join(directory, MANIFEST), JSON.stringify(manifest, null, 2));
    if (signingKey !== undefined) await sign(directory, signingKey, MANIFEST);
    const members = (await readdir(directory)).sort();
    for (const [architecture, list] of lists) {
      const prefix = architecture === BASE_ARCHITECTURE ? "" : architecture;
      await mkdir(join(directory, prefix), { recursive: true });
      for (const { name, file } of list) {
        const member = join(prefix, `${name}.deb`);
        await symlink(resolve(file), join(directory, member));
        members.push(member);
      }
    }
    // Nodes stream each member, so a package for all architectures must not be stored as a link.
    await execa({
      cwd: directory,
    })`tar --create --dereference --hard-dereference --owner=0 --group=0 --mode=644 --mtime=@1 --force-local --file=${resolve(out)} ${members}`;
    return added.flatMap(({ control }) =>
      debianComponents(`Status: install ok installed\n${control}`, "debian-13"),
    );
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function requireTransferable(debs: readonly string[]): Promise<void> {
  let bytes = 0;
  for (const deb of debs) bytes += (await stat(deb)).size;
  if (bytes > MAX_PACKAGE_BYTES)
    throw new ReleaseError(
      `The packages have ${Math.ceil(bytes / 2 ** 20)} MiB, but nodes cannot transfer a bundle of 2 GiB. ` +
        "Leave out Debian's packages (DEBIAN=1): nodes can get them with cluster-os upgrade --debian.",
    );
}

const isOwn = ({ name }: Package): boolean => name.startsWith("cluster-os");

async function missingDependencies(given: readonly Package[], scratch: string): Promise<Package[]> {
  const added = new Map<string, Package>();
  for (const [architecture, list] of byArchitecture(given).lists) {
    const dependencies = list.filter(isOwn).flatMap(({ control }) => dependenciesOf(control));
    if (!dependencies.some(isNew)) continue;
    for (const file of await downloadNewDependencies(
      dependencies,
      architecture,
      join(scratch, architecture),
    )) {
      const one = await describePackage(file);
      if (!list.some(({ name }) => name === one.name)) added.set(`${one.name}:${one.architecture}`, one);
    }
  }
  return [...added.values()];
}

/**
 * The oldest release that can run beside `version`, and read what it stores. It has no patch number, so that it sorts before
 * untagged builds such as 0.2.0~dev.1. For X.0, the nodes' own check of the major version decides.
 */
function upgradesFrom(version: string): string {
  const [major, minor = 0] = version.split(".", 2).map(Number);
  return minor > 0 ? `${major}.${minor - 1}` : "0";
}

/** Each architecture that has the package cluster-os gets its own packages, and those for all architectures. */
function byArchitecture(packages: readonly Package[]): {
  readonly version: string;
  readonly lists: ReadonlyMap<string, readonly Package[]>;
} {
  const cores = packages.filter(({ name }) => name === "cluster-os");
  const architectures = cores.map(({ architecture }) =>
    architecture === "all" ? BASE_ARCHITECTURE : architecture,
  );
  const lists = new Map(
    architectures.map((name) => [
      name,
      packages.filter(({ architecture }) => [name, "all"].includes(architecture)),
    ]),
  );
  const version = cores[0]?.version;
  const hasDuplicate = [...lists.values()].some(
    (list) => new Set(list.map(({ name }) => name)).size < list.length,
  );
  if (version === undefined || hasDuplicate || cores.some((one) => one.version !== version))
    throw new ReleaseError(
      "A bundle needs the package cluster-os, and takes one version of each package for all architectures.",
    );
  const stray = packages.find(({ architecture }) => architecture !== "all" && !lists.has(architecture));
  if (stray !== undefined)
    throw new ReleaseError(
      `${stray.file} is for ${stray.architecture}. Add the package cluster-os for that architecture, or leave this one out.`,
    );
  return { version, lists };
}

async function describePackage(file: string): Promise<Package> {
  const control = (await execa`dpkg-deb --field ${file}`).stdout.trim();
  const field = (name: string): string => new RegExp(`^${name}: (.+)$`, "m").exec(control)?.[1] ?? "";
  const [name, version, architecture] = [field("Package"), field("Version"), field("Architecture")];
  return {
    file,
    name,
    version,
    architecture,
    size: (await stat(file)).size,
    sha256: await digestOf(file),
    control,
  };
}

function manifestEntry({ name, size, sha256, control }: Package): object {
  return { name, size, sha256, control };
}

if (import.meta.main) {
  const [out = "", ...debs] = process.argv.slice(2);
  const key = process.env["SIGNING_KEY"] ? resolve(process.env["SIGNING_KEY"]) : undefined;
  try {
    if (!out.endsWith(".bundle"))
      throw new ReleaseError(
        "usage: [SIGNING_KEY=FILE] node tools/release/bundle.ts OUT.bundle PACKAGE.deb...",
      );
    if (key !== undefined) await fingerprintOf(key);
    await writeBundle(out, debs, key);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}
