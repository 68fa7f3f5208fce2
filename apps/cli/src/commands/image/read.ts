import { access, constants, stat } from "node:fs/promises";
import {
  DEFAULT_ARCHITECTURE,
  ImageName,
  imageSizeText,
  MAX_IMAGE_BYTES,
  type Architecture,
} from "@cluster-os/api";
import { describeError, CommandError } from "@cluster-os/std";
import { parseFamiliarName, Reference } from "@swimlane/docker-reference";
import { scanArchive } from "./archive.ts";
import { findImages, platformsOf, type ArchivedImage } from "./contents.ts";

export type NamedImage = ArchivedImage & { readonly name: string };

/** Completes a name in the way that the kubelet does before it looks an image up. It does not validate the name. */
export function fullName(name: string): string {
  try {
    // The library's own parser takes exponential time for some invalid names.
    const full = parseFamiliarName(name, (repository) => new Reference({ repository })).repository ?? name;
    return full.includes(":", full.indexOf("/")) ? full : `${full}:latest`;
  } catch {
    return name;
  }
}

/**
 * Reads the whole archive, and throws unless all its images are intact and have names. `rename` is --name. Returns an entry for
 * each of the `architectures` that an image has.
 */
export async function readImages(
  file: string,
  rename?: string,
  architectures: readonly Architecture[] = [DEFAULT_ARCHITECTURE],
): Promise<readonly NamedImage[]> {
  const importError = (reason: string, hint: string) =>
    new CommandError(`cannot import ${file}: ${reason}; nothing was changed`, { hint });
  const checkName = (name: string | undefined): string => {
    if (name === undefined) throw importError("an image in it has no name", "--name NAME:TAG");
    const problem = ImageName.safeParse(fullName(name)).error?.issues[0]?.message;
    if (problem !== undefined)
      throw importError(`the name ${JSON.stringify(name)} ${problem}`, "--name NAME:TAG");
    return fullName(name);
  };
  const checkSize = (bytes: number): void => {
    if (bytes > MAX_IMAGE_BYTES)
      throw importError(
        `it is over the limit of ${imageSizeText(MAX_IMAGE_BYTES)}`,
        "keep data in a volume, outside the image",
      );
  };
  if (rename !== undefined) checkName(rename);
  await access(file, constants.R_OK).catch((error: unknown) => {
    throw importError(describeError(error), "check the path and its permissions");
  });
  const status = await stat(file);
  if (!status.isFile()) throw importError("it is not a regular file", "docker save --output FILE NAME:TAG");
  checkSize(status.size);
  const found = await scanArchive(file)
    .then((archive) => findImages(archive, architectures))
    .catch((error: unknown) => {
      throw importError(
        `it is damaged or not a usable image archive (${describeError(error)})`,
        `write it again with \`docker save\` or \`podman save\`, for ${platformsOf(architectures)}; only gzip and zstd compression are read`,
      );
    });
  const images = new Map<string, NamedImage>();
  for (const image of found) {
    const name = checkName(rename ?? image.name);
    checkSize(image.sizeBytes);
    const key = `${name} ${image.architecture}`;
    if ((images.get(key) ?? image).digest !== image.digest)
      throw importError(`several images in it would be named ${name}`, "save each image in its own archive");
    images.set(key, { ...image, name });
  }
  return [...images.values()];
}
