/** Small container images for tests. */
import { hash } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { execa } from "execa";

export type Files = Record<string, Uint8Array | string>;

export interface TestImage {
  readonly digest: string;
  readonly manifest: Buffer;
  readonly config: Buffer;
  /** Compressed with gzip. */
  readonly layer: Buffer;
  readonly plainLayer: Buffer;
}

export const MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json";

export function descriptorOf(mediaType: string, blob: Buffer) {
  return { mediaType, digest: `sha256:${hash("sha256", blob)}`, size: blob.length };
}

export async function tarOf(files: Files): Promise<Buffer> {
  const directory = await mkdtemp(join(tmpdir(), "image-archive-"));
  try {
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(directory, path)), { recursive: true });
      await writeFile(join(directory, path), content, { mode: 0o755 });
    }
    return Buffer.from(
      (await execa("tar", ["-cf-", ...Object.keys(files)], { cwd: directory, encoding: "buffer" })).stdout,
    );
  } finally {
    await rm(directory, { recursive: true });
  }
}

export async function testImage(files: Files, architecture = "amd64"): Promise<TestImage> {
  const plainLayer = await tarOf(files);
  const layer = gzipSync(plainLayer, { level: 1 });
  const rootfs = { type: "layers", diff_ids: [`sha256:${hash("sha256", plainLayer)}`] };
  const config = Buffer.from(JSON.stringify({ architecture, os: "linux", config: {}, rootfs }));
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: MANIFEST_TYPE,
      config: descriptorOf("application/vnd.oci.image.config.v1+json", config),
      layers: [descriptorOf("application/vnd.oci.image.layer.v1.tar+gzip", layer)],
    }),
  );
  return { digest: descriptorOf(MANIFEST_TYPE, manifest).digest, manifest, config, layer, plainLayer };
}

export function blobPath(blob: Buffer): string {
  return `blobs/sha256/${hash("sha256", blob)}`;
}

export function ociFiles({ manifest, config, layer }: TestImage, name?: string): Files {
  const entry = {
    ...descriptorOf(MANIFEST_TYPE, manifest),
    annotations: { "io.containerd.image.name": name },
  };
  return {
    "oci-layout": JSON.stringify({ imageLayoutVersion: "1.0.0" }),
    "index.json": JSON.stringify({ schemaVersion: 2, manifests: [entry] }),
    ...Object.fromEntries([manifest, config, layer].map((blob) => [blobPath(blob), blob])),
  };
}

/** The format of `podman save`, and of `docker save` before version 25. */
export function dockerFiles({ config, plainLayer }: TestImage, ...names: readonly string[]): Files {
  const configPath = `${hash("sha256", config)}.json`;
  return {
    "1/layer.tar": plainLayer,
    [configPath]: config,
    "manifest.json": JSON.stringify([{ Config: configPath, RepoTags: names, Layers: ["1/layer.tar"] }]),
  };
}
