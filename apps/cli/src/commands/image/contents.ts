/** Finds the images in an OCI or Docker archive, and checks them against their digests. */
import { hash } from "node:crypto";
import { posix } from "node:path";
import { digestHex, ImageDigest, ImageManifest, type Architecture } from "@cluster-os/api";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import type { Archive, ArchiveFile } from "./archive.ts";

const MEDIA_TYPE = "application/vnd.oci.image";

const Platform = z.object({ os: z.string(), architecture: z.string() });
const Config = Platform.extend({ rootfs: z.object({ diff_ids: z.array(z.string()) }) });
const Entry = z.object({
  digest: ImageDigest,
  platform: Platform.optional(),
  annotations: z.record(z.string(), z.string()).optional(),
});
const Index = z.object({ manifests: z.array(Entry) });
const DockerManifests = z.array(
  z.object({
    Config: z.string(),
    RepoTags: z.array(z.string()).nullish(),
    Layers: z.array(z.string()).max(256),
  }),
);

export interface ArchivedImage {
  readonly name: string | undefined;
  readonly architecture: Architecture;
  readonly manifest: string;
  readonly digest: string;
  readonly blobs: readonly ArchiveFile[];
  /** containerd keeps each layer both as it is and unpacked. */
  readonly sizeBytes: number;
}

/** The architectures of the cluster's nodes. */
type Wanted = readonly Architecture[];

class MissingFileError extends Error {
  override readonly name = "MissingFileError";
}

export function platformsOf(wanted: Wanted): string {
  return wanted.map((architecture) => `linux/${architecture}`).join(" or ");
}

/** One entry for each name and wanted architecture of each image. Throws if any is incomplete or damaged. */
export function findImages(archive: Archive, wanted: Wanted): readonly ArchivedImage[] {
  if (!archive.has("index.json") && !archive.has("manifest.json"))
    throw new Error("it has neither index.json nor manifest.json");
  const images = archive.has("index.json") ? ociImages(archive, wanted) : dockerImages(archive, wanted);
  if (images.length === 0) throw new Error(`it has no image for ${platformsOf(wanted)}`);
  return images;
}

function ociImages(archive: Archive, wanted: Wanted): readonly ArchivedImage[] {
  const blob = ({ digest, size }: { digest: string; size?: number }): ArchiveFile => {
    const file = fileAt(archive, `blobs/sha256/${digestHex(digest)}`);
    if (file.digest !== digest || file.size !== (size ?? file.size)) throw wrongChecksum(file);
    return file;
  };
  const resolve = (entry: z.infer<typeof Entry>): readonly Omit<ArchivedImage, "name">[] => {
    const file = blob(entry);
    const index = parseJson(Index, file.text);
    if (!index) {
      const { config, layers } = parse(ImageManifest, file);
      return [checkImage(file.text ?? "", blob(config), layers.map(blob), wanted)];
    }
    const children = new Set(
      wanted.flatMap((one) => index.manifests.find((child) => isUsable(child, [one])) ?? []),
    );
    let problem = new Error(`it has no image for ${platformsOf(wanted)}`);
    const variants = [...children].flatMap((child) => {
      try {
        return resolve(child);
      } catch (error) {
        // `docker save` writes the index of all platforms, but only the files of those that were pulled.
        if (!(error instanceof MissingFileError)) throw error;
        problem = error;
        return [];
      }
    });
    if (variants.length === 0) throw problem;
    return variants;
  };
  const { manifests } = parse(Index, fileAt(archive, "index.json"));
  return manifests
    .filter((entry) => isUsable(entry, wanted))
    .flatMap((entry) => {
      const reference = entry.annotations?.["org.opencontainers.image.ref.name"] ?? "";
      // The standard annotation often holds only a tag.
      const name =
        entry.annotations?.["io.containerd.image.name"] ?? (/[/:]/.test(reference) ? reference : undefined);
      return resolve(entry).map((variant) => ({ name, ...variant }));
    });
}

/** This format has no image manifest, so one is generated. */
function dockerImages(archive: Archive, wanted: Wanted): readonly ArchivedImage[] {
  const describe = (type: string, { digest, size, compression }: ArchiveFile) => ({
    mediaType: `${MEDIA_TYPE}.${type}${compression ? `+${compression}` : ""}`,
    digest,
    size,
  });
  return parse(DockerManifests, fileAt(archive, "manifest.json")).flatMap((entry) => {
    const config = fileAt(archive, entry.Config);
    const named = /[0-9a-f]{64}/.exec(entry.Config)?.[0];
    if (named !== undefined && named !== digestHex(config.digest)) throw wrongChecksum(config);
    const layers = entry.Layers.map((path) => fileAt(archive, path));
    const manifest = JSON.stringify({
      schemaVersion: 2,
      mediaType: `${MEDIA_TYPE}.manifest.v1+json`,
      config: describe("config.v1+json", config),
      layers: layers.map((layer) => describe("layer.v1.tar", layer)),
    });
    const image = checkImage(manifest, config, layers, wanted);
    return (entry.RepoTags?.length ? entry.RepoTags : [undefined]).map((name) => ({ name, ...image }));
  });
}

function checkImage(
  manifest: string,
  config: ArchiveFile,
  layers: readonly ArchiveFile[],
  wanted: Wanted,
): Omit<ArchivedImage, "name"> {
  const { rootfs, ...platform } = parse(Config, config);
  const architecture = wanted.find((one) => isFor(platform, one));
  if (architecture === undefined)
    throw new Error(
      `it has an image for ${JSON.stringify(`${platform.os}/${platform.architecture}`)}, and the nodes run ${platformsOf(wanted)}`,
    );
  if (layers.length !== rootfs.diff_ids.length)
    throw new Error(`an image has ${layers.length} layers instead of ${rootfs.diff_ids.length}`);
  const damaged = layers.find(({ path, digest, unpacked }, index) =>
    unpacked.digest === undefined
      ? !path.includes(digestHex(digest))
      : unpacked.digest !== rootfs.diff_ids[index],
  );
  if (damaged) throw wrongChecksum(damaged);
  const sizeBytes = layers.reduce((sum, { size, unpacked }) => sum + size + unpacked.size, config.size);
  return {
    architecture,
    manifest,
    digest: `sha256:${hash("sha256", manifest)}`,
    blobs: [config, ...layers],
    sizeBytes,
  };
}

/** False for other platforms, and for signatures and attestations. */
function isUsable({ platform, annotations }: z.infer<typeof Entry>, wanted: Wanted): boolean {
  if (annotations?.["io.containerd.manifest.subject"] !== undefined) return false;
  return !platform || wanted.some((one) => isFor(platform, one));
}

function isFor({ os, architecture }: z.infer<typeof Platform>, wanted: Architecture): boolean {
  return os === "linux" && architecture === wanted;
}

function fileAt(archive: Archive, path: string): ArchiveFile {
  const file = archive.get(posix.normalize(path));
  if (!file) throw new MissingFileError(`${JSON.stringify(path)} is missing`);
  return file;
}

function parse<T>(schema: z.ZodType<T>, { path, text }: ArchiveFile): T {
  const value = parseJson(schema, text);
  if (value === undefined) throw new Error(`${JSON.stringify(path)} is not valid`);
  return value;
}

function wrongChecksum({ path }: ArchiveFile): Error {
  return new Error(`${JSON.stringify(path)} has a wrong checksum`);
}
