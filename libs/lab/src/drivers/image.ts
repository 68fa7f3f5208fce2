import { createHash } from "node:crypto";
import { mkdir, mkdtemp, readdir, rename, stat, utimes } from "node:fs/promises";
import { basename, join } from "node:path";
import { execa } from "execa";
import { LabError } from "../lab-error.ts";
import { IMAGE_FILES, ROOT_LABEL } from "../qemu.ts";
import { IMAGE_SCRIPT } from "../scripts.ts";
import { pathExists, writeScript } from "./layers.ts";
import { acquireLock } from "./lock.ts";
import { removeDirectory } from "./store.ts";

export interface ImageOptions {
  /** The Debian tree whose mkfs creates the disk. */
  readonly tools: string;
  /** The layers of the root file system, uppermost first. Each is named after the hash of its inputs. */
  readonly layers: readonly string[];
  readonly cacheDirectory: string;
  /** Called before a disk image is built, but not on a cache hit. */
  readonly onBuild?: (() => void) | undefined;
}

/** The number of most recently used images to keep. Each takes up to 6 GB, and powered-off machines still need theirs. */
const MAX_CACHED_IMAGES = 2;

/** Returns the directory with the machines' base disk and kernel. Builds it unless it is cached under its content hash. */
export async function prepareImage(options: ImageOptions): Promise<string> {
  const { cacheDirectory, layers } = options;
  const key = createHash("sha256")
    .update([IMAGE_SCRIPT, basename(options.tools), ...layers.map((layer) => basename(layer))].join("\n"))
    .digest("hex");
  const image = join(cacheDirectory, key);
  await mkdir(cacheDirectory, { recursive: true });
  await using _lock = await acquireLock(`images ${cacheDirectory}`, {
    what: "the machines' disk image",
    timeoutMs: 300_000,
  });
  if (!(await pathExists(image))) {
    options.onBuild?.();
    await buildImage(options, image);
  }
  await touch(image);
  await prune(cacheDirectory, image);
  return image;
}

/** Marks an image as recently used, so that it is not pruned. */
export async function touch(image: string): Promise<void> {
  const now = new Date();
  await utimes(image, now, now);
}

async function buildImage({ tools, layers, cacheDirectory }: ImageOptions, image: string): Promise<void> {
  for (const name of await readdir(cacheDirectory)) {
    // This process holds the lock, so any partial image was left by an interrupted build.
    if (name.startsWith("draft.")) await removeDirectory(join(cacheDirectory, name));
  }
  const draft = await mkdtemp(join(cacheDirectory, "draft."));
  try {
    for (const subdirectory of ["root", "out"]) await mkdir(join(draft, subdirectory));
    await writeScript(join(draft, "image"), IMAGE_SCRIPT);
    const scriptArguments = [tools, layers.join(":"), join(draft, "root"), join(draft, "out"), ROOT_LABEL];
    const { exitCode, all } = await execa(
      "unshare",
      [
        ...["--mount", "--propagation=slave", "/bin/sh", join(draft, "image"), ...scriptArguments],
        ...[IMAGE_FILES.disk, IMAGE_FILES.kernel, IMAGE_FILES.initrd],
      ],
      { reject: false, all: true, stdin: "ignore" },
    );
    if (exitCode !== 0) throw new LabError(`could not create the machines' disk: ${all?.trim() ?? ""}`);
    await rename(join(draft, "out"), image);
  } finally {
    await removeDirectory(draft);
  }
}

async function prune(cacheDirectory: string, used: string): Promise<void> {
  const names = (await readdir(cacheDirectory)).filter((name) => /^[0-9a-f]{64}$/.test(name));
  const dated = await Promise.all(
    names.map(async (name) => ({
      path: join(cacheDirectory, name),
      mtimeMs: (await stat(join(cacheDirectory, name))).mtimeMs,
    })),
  );
  const old = dated.sort((left, right) => right.mtimeMs - left.mtimeMs).slice(MAX_CACHED_IMAGES);
  for (const { path } of old) if (path !== used) await removeDirectory(path);
}
