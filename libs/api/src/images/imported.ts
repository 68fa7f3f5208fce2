import { z } from "zod";
import { Architecture, ARCHITECTURES, DEFAULT_ARCHITECTURE } from "../cluster-node/architecture.ts";
import { listMap } from "../resources/lists.ts";
import { matching, withRules, patternString } from "../resources/rules.ts";

export const MAX_IMPORTED_IMAGES = 64;
export const MAX_IMAGE_BYTES = 64 * 2 ** 30;
/** The limit for an image's manifest and configuration. */
export const MAX_IMAGE_DOCUMENT_BYTES = 4 * 2 ** 20;

export const IMAGES_DIRECTORY = "/var/lib/cluster-os/images";
/** Holds blobs, named by their hexadecimal digest, until containerd has them. */
export const IMAGE_STAGING_DIRECTORY = `${IMAGES_DIRECTORY}/staging`;
/** On each Node, an {@link ImageReport} as JSON. */
export const IMAGE_REPORT_ANNOTATION = "cluster-os.dev/imported-images";

const SYSTEM_PREFIX = "registry.local/";

export const ImageDigest = patternString(
  /^sha256:[0-9a-f]{64}$/,
  71,
  "must be sha256: and 64 hexadecimal digits",
);

export const ImageName = withRules(z.string().max(255), [
  matching(
    /^[a-z0-9]+(([.]|-+)[a-z0-9]+)*(:[0-9]+)?(\/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)+:\w[\w.-]{0,127}$/,
    "must be a lower-case image name with a tag, for example registry.example.org/lab/app:1",
  ),
  {
    cel: `!self.startsWith('${SYSTEM_PREFIX}')`,
    holds: (name) => !name.startsWith(SYSTEM_PREFIX),
    message: `must not start with ${SYSTEM_PREFIX}, which is reserved for the cluster's own images`,
  },
]);

const CONTENT = {
  digest: ImageDigest.describe("The digest of the image's manifest."),
  sizeBytes: z.int().min(0).max(MAX_IMAGE_BYTES).describe("The disk space that it takes on each node."),
};

const ImageVariant = z.object({ architecture: Architecture.describe("CPU architecture."), ...CONTENT });
export type ImageVariant = z.infer<typeof ImageVariant>;

const ImportedImage = z.object({
  name: ImageName.describe("The full name, with registry and tag."),
  ...CONTENT,
  variants: listMap(
    ImageVariant,
    ["architecture"],
    ARCHITECTURES.length,
    "The image for each architecture. If absent, there is only one for amd64.",
  ),
});
export type ImportedImage = z.infer<typeof ImportedImage>;

export function variantsOf({ digest, sizeBytes, variants }: ImportedImage): readonly ImageVariant[] {
  return variants ?? [{ architecture: DEFAULT_ARCHITECTURE, digest, sizeBytes }];
}

/** The image that nodes of this architecture import, if there is one. */
export function variantFor(image: ImportedImage, architecture: string): ImportedImage | undefined {
  const variant = variantsOf(image).find((one) => one.architecture === architecture);
  return variant && { name: image.name, digest: variant.digest, sizeBytes: variant.sizeBytes };
}

export const ImportedImages = listMap(
  ImportedImage,
  ["name"],
  MAX_IMPORTED_IMAGES,
  "The container images that every node keeps. `cluster-os image` maintains this list.",
);

const Descriptor = z.object({ digest: ImageDigest, size: z.int().min(0) });
/** The part of an OCI or Docker image manifest that lists its blobs. */
export const ImageManifest = z.object({
  mediaType: z.string().default("application/vnd.oci.image.manifest.v1+json"),
  config: Descriptor,
  layers: z.array(Descriptor).max(256),
});
export type ImageManifest = z.output<typeof ImageManifest>;

/** The images that a node has tried to import. It has those without a problem. */
export const ImageReport = z.array(
  z.object({ name: z.string(), digest: z.string(), problem: z.string().optional() }),
);
export type ImageReport = z.infer<typeof ImageReport>;

export function digestHex(digest: string): string {
  return digest.slice("sha256:".length);
}

export function imageSizeText(bytes: number): string {
  return bytes < 2 ** 30 ? `${Math.ceil(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
}

/** Why `bytes` do not fit on a disk, if they do not. The kubelet evicts pods when less than 15 % is free. */
export function imageSpaceProblem(
  bytes: number,
  disk: { readonly bsize: number; readonly blocks: number; readonly bavail: number },
): string | undefined {
  // On a large disk, that threshold is the administrator's concern.
  const reserve = Math.min(0.15 * disk.blocks * disk.bsize, 16 * 2 ** 30);
  const free = disk.bavail * disk.bsize;
  if (bytes <= Math.max(0, free - reserve)) return undefined;
  return (
    `the import needs ${imageSizeText(bytes)} in /var/lib, where ${imageSizeText(free)} is free ` +
    `and ${imageSizeText(reserve)} must stay free so that the kubelet does not evict pods`
  );
}
