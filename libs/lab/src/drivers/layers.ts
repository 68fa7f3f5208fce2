import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, mkdtemp, open, readdir, rename, stat, statfs, utimes } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { execa } from "execa";
import { LabError } from "../lab-error.ts";
import { FINISH_SCRIPT, INSTALL_SCRIPT } from "../scripts.ts";
import { cloneImages } from "./container-images.ts";
import { acquireLock } from "./lock.ts";
import { allPids, readIfExists } from "./processes.ts";
import { removeDirectory } from "./store.ts";

export interface RootOptions {
  /** The Debian tree that all machines share. Its directory is named after the hash of its recipe. */
  readonly baseTree: string;
  /** Debian packages to install over it, in this order. */
  readonly debs: readonly string[];
  /** The directory in which package layers are cached by content hash. */
  readonly cacheDirectory: string;
  /** A script to run after the packages are installed. Its changes become one more layer. */
  readonly finish?: string;
  /** A script that imports the packages' container images. Its result stays outside the layers. */
  readonly importImages?: string | undefined;
  /** Called before a package is installed, but not on a cache hit. */
  readonly onInstall?: ((deb: string) => void) | undefined;
}

export interface Root {
  /** The read-only directories of a node's root, the uppermost first. */
  readonly layers: string[];
  /** containerd's data directory after `importImages`, if the packages have images for it. */
  readonly images?: string;
}

/** The number of most recently used layers to keep: enough for a node with every feature, and a few variants. */
const MAX_CACHED_LAYERS = 12;

const CONTAINERD_DATA = "var/lib/containerd";
const IMAGE_DIRECTORIES = ["usr/lib/cluster-os/images", "usr/lib/cluster-os/pod-images"];
/** Part of cluster-os-kubernetes. k3s imports its images when it starts. */
const IMPORTER = "usr/lib/cluster-os/libexec/import-images";

/**
 * Builds the read-only layers of a machine's root, uppermost first. Each package is installed into its own layer, which is cached
 * by the package's content and the layers below. Maintainer scripts run in a chroot, as in an image build.
 */
export async function prepareRoot(options: RootOptions): Promise<Root> {
  await requireBaseTree(options.baseTree);
  const layers = [options.baseTree];
  let key = basename(options.baseTree);
  const cacheDirectory = resolve(options.cacheDirectory);
  await mkdir(cacheDirectory, { recursive: true });
  await using _lock = await acquireLock(`layers ${cacheDirectory}`, {
    what: "the lab's package layers",
    timeoutMs: 300_000,
  });
  const used: string[] = [];
  const cached = async (
    name: string,
    what: string,
    write: (layer: string) => Promise<void>,
  ): Promise<string> => {
    const layer = join(cacheDirectory, name);
    if (!(await pathExists(layer))) {
      options.onInstall?.(what);
      await write(layer);
    }
    const now = new Date();
    await utimes(layer, now, now);
    used.push(layer);
    return layer;
  };
  const runFinishScript = async (script: string, what: string, images?: string): Promise<string> =>
    cached(await layerKey(`${key} ${FINISH_SCRIPT}`, script), what, (layer) =>
      writeLayer(
        { name: basename(script), program: FINISH_SCRIPT, layers, layer, cacheDirectory },
        async (draft) => {
          if (images !== undefined) await cloneImages(images, join(draft, "data"));
          return [join(draft, "data"), script];
        },
      ),
    );

  let images: string | undefined;
  for (const deb of options.debs) {
    key = await layerKey(key, deb);
    const top = await cached(key, basename(deb), (layer) => install(deb, layers, layer, cacheDirectory));
    layers.unshift(top);
    // Each import continues from the one before it, so that a changed package does not store the earlier images again.
    if (options.importImages !== undefined && (await addsImages(top, layers))) {
      const what = `the container images of ${basename(deb)}`;
      images = join(await runFinishScript(options.importImages, what, images), CONTAINERD_DATA);
    }
  }
  if (options.finish !== undefined)
    layers.unshift(await runFinishScript(options.finish, "the packages' first-boot setup"));
  await prune(cacheDirectory, used);
  for (const path of layers) requirePlainPath(path);
  return { layers, ...(images !== undefined && { images }) };
}

async function addsImages(top: string, layers: readonly string[]): Promise<boolean> {
  const hasAny = async (paths: readonly string[]): Promise<boolean> =>
    (await Promise.all(paths.map(pathExists))).includes(true);
  return (
    (await hasAny(IMAGE_DIRECTORIES.map((path) => join(top, path)))) &&
    hasAny(layers.map((layer) => join(layer, IMPORTER)))
  );
}

async function layerKey(below: string, deb: string): Promise<string> {
  const digest = createHash("sha256").update(`${below}\n${INSTALL_SCRIPT}\n`);
  try {
    await pipeline(createReadStream(deb), digest);
  } catch (cause) {
    throw new LabError(`cannot read the package ${deb}`, { cause, hint: "build the packages: make node" });
  }
  return digest.digest("hex");
}

async function install(
  deb: string,
  layers: readonly string[],
  layer: string,
  cacheDirectory: string,
): Promise<void> {
  const { size } = await stat(deb);
  const { bavail, bsize } = await statfs(cacheDirectory);
  // Packages are compressed to a third of their size or less.
  if (bavail * bsize < size * 5) {
    throw new LabError(`${cacheDirectory} has too little space to install ${basename(deb)}`, {
      hint: `free ${Math.ceil((size * 5) / 2 ** 20)} MiB there`,
    });
  }
  await writeLayer({ name: basename(deb), program: INSTALL_SCRIPT, layers, layer, cacheDirectory }, () => [
    deb,
  ]);
}

interface LayerOptions {
  /** The name of the package or script, for the log file and for errors. */
  readonly name: string;
  /**
   * The script that writes the layer. Its arguments are the lower layers, upper, work, root, and the caller's extra arguments.
   */
  readonly program: string;
  readonly layers: readonly string[];
  readonly layer: string;
  readonly cacheDirectory: string;
}

async function writeLayer(
  { name, program, layers, layer, cacheDirectory }: LayerOptions,
  extraArguments: (draft: string) => readonly string[] | Promise<readonly string[]>,
): Promise<void> {
  const draft = await mkdtemp(join(cacheDirectory, "draft."));
  const log = join(cacheDirectory, `${name}.log`);
  try {
    for (const subdirectory of ["upper", "work", "root", "data"]) await mkdir(join(draft, subdirectory));
    await writeScript(join(draft, "program"), program);
    // The PID namespace stops any daemon that a failed script leaves.
    const unshareArguments = [
      "--mount",
      "--propagation=slave",
      "--pid",
      "--kill-child",
      "/bin/sh",
      join(draft, "program"),
    ];
    const directories = [layers.join(":"), join(draft, "upper"), join(draft, "work"), join(draft, "root")];
    const { exitCode, all } = await execa(
      "unshare",
      [...unshareArguments, ...directories, ...(await extraArguments(draft))],
      {
        reject: false,
        all: true,
        stdin: "ignore",
      },
    );
    await writeScript(log, all ?? "", 0o644);
    if (exitCode !== 0) throw new LabError(`could not install ${name}: ${lastLine(all)}`, { log });
    await rename(join(draft, "upper"), layer);
  } finally {
    await removeDirectory(draft);
  }
}

/** Removes old layers, but none that is, or may be, the root of a running machine. */
async function prune(cacheDirectory: string, used: readonly string[]): Promise<void> {
  const names = (await readdir(cacheDirectory)).filter((name) => /^[0-9a-f]{64}$/.test(name));
  const dated = await Promise.all(
    names.map(async (name) => ({
      path: join(cacheDirectory, name),
      mtimeMs: (await stat(join(cacheDirectory, name))).mtimeMs,
    })),
  );
  const old = dated
    .sort((left, right) => right.mtimeMs - left.mtimeMs)
    .slice(MAX_CACHED_LAYERS)
    .filter(({ path }) => !used.includes(path));
  if (old.length === 0) return;
  const mounts = await Promise.all((await allPids()).map((pid) => readIfExists(`/proc/${pid}/mountinfo`)));
  for (const { path } of old) {
    if (!mounts.some((table) => table?.includes(path))) await removeDirectory(path);
  }
}

/** Writes a file non-atomically, which is enough for a script that the next command runs and that is then removed. */
export async function writeScript(path: string, content: string, mode = 0o700): Promise<void> {
  const file = await open(path, "w", mode);
  try {
    await file.writeFile(content);
    await file.chmod(mode);
  } finally {
    await file.close();
  }
}

async function requireBaseTree(baseTree: string): Promise<void> {
  if (await pathExists(join(baseTree, "etc/machine-id"))) return;
  throw new LabError(`there is no Debian tree for lab machines at ${baseTree}`, {
    hint: "build it: tools/root-tree/build.sh",
  });
}

/** Rejects characters that old kernels cannot escape in the options of an overlay mount. */
function requirePlainPath(path: string): void {
  if (/[:,\\]/.test(path)) {
    throw new LabError(`an overlay cannot be mounted from ${path}`, {
      hint: "choose a path without colon, comma and backslash",
    });
  }
}

export async function pathExists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

function lastLine(text: string | undefined): string {
  return (text ?? "").trim().split("\n").at(-1) ?? "";
}
