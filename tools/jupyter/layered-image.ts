/** OCI images whose layers are cached one by one, so that a change to the top layer does not pack the others again. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { chmod, copyFile, link, mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { cachedBuild } from "../deb/cache.ts";
import { packLayout, type Blob } from "../images/oci.ts";

export interface Layer extends Blob {
  readonly file: string;
}

/** The `config` of an OCI image configuration. */
export interface RuntimeConfig {
  readonly User: string;
  readonly Env: readonly string[];
  readonly WorkingDir?: string;
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
}

export interface LayeredImage {
  readonly reference: string;
  readonly layers: readonly Layer[];
  readonly config: RuntimeConfig;
}

/**
 * The layer that is cached in `directory` under `key`. `contents` gets a scratch directory and returns the directory to pack.
 * Layers are not compressed, because the Debian package is.
 */
export async function cachedLayer(
  directory: string,
  key: string,
  contents: (scratch: string) => Promise<string>,
): Promise<Layer> {
  const entry = await cachedBuild(directory, key, async (draft) => {
    const scratch = join(draft, "scratch");
    await mkdir(scratch);
    const root = await contents(scratch);
    // Debian's Python checks its bytecode against the time of the source, so a tree from elsewhere keeps its times.
    const times = root === scratch ? ["--mtime=@0"] : [];
    const file = join(draft, "layer.tar");
    const options = [
      "--sort=name",
      "--owner=0",
      "--group=0",
      "--numeric-owner",
      "--format=gnu",
      "--mode=a-s",
    ];
    await execa("tar", [
      ...options,
      ...times,
      "--anchored",
      "--exclude=./dev/*",
      "-cf",
      file,
      "-C",
      root,
      ".",
    ]);
    await rm(scratch, { recursive: true });
    // As in containerd's store, so that tools/deps/share-files.ts can link the two.
    await chmod(file, 0o444);
    const hash = createHash("sha256");
    await pipeline(createReadStream(file), hash);
    await writeFile(join(draft, "digest"), `sha256:${hash.digest("hex")}`);
  });
  const file = join(entry, "layer.tar");
  return { file, digest: await readFile(join(entry, "digest"), "utf8"), size: (await stat(file)).size };
}

/** Writes the image as a tarball for `ctr images import` and k3s. */
export async function writeLayeredImage(
  { reference, layers, config }: LayeredImage,
  file: string,
): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  const layout = await mkdtemp(`${file}.layout-`);
  const pathOf = (digest: string): string => join(layout, "blobs", digest.replace(":", "/"));
  const addJson = async (content: object): Promise<Blob> => {
    const bytes = Buffer.from(JSON.stringify(content));
    const digest = `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
    await writeFile(pathOf(digest), bytes);
    return { digest, size: bytes.length };
  };
  try {
    await mkdir(join(layout, "blobs/sha256"), { recursive: true });
    for (const layer of layers)
      await link(layer.file, pathOf(layer.digest)).catch(() => copyFile(layer.file, pathOf(layer.digest)));
    const rootfs = { type: "layers", diff_ids: layers.map(({ digest }) => digest) };
    const manifest = await addJson({
      schemaVersion: 2,
      mediaType: "application/vnd.oci.image.manifest.v1+json",
      config: {
        mediaType: "application/vnd.oci.image.config.v1+json",
        ...(await addJson({ architecture: TARGET.go, os: "linux", config, rootfs })),
      },
      layers: layers.map(({ digest, size }) => ({
        mediaType: "application/vnd.oci.image.layer.v1.tar",
        digest,
        size,
      })),
    });
    await packLayout(layout, manifest, [reference], file);
  } finally {
    await rm(layout, { recursive: true, force: true });
  }
}
