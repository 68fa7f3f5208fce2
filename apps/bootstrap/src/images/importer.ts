import type { ImageReport, ImportedImage } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import type { Blobs } from "./blobs.ts";
import type { Containerd, Reference } from "./containerd.ts";

const PROBLEM_LENGTH = 400;

/** The name by digest keeps the blobs if a pull moves the tag. */
function namesOf({ name, digest }: ImportedImage): readonly string[] {
  return [`${name.slice(0, name.lastIndexOf(":"))}@${digest}`, name];
}

function isPresent(image: ImportedImage, references: readonly Reference[]): boolean {
  const complete = references.filter(
    ({ digest, imported }) => digest === image.digest && imported === digest,
  );
  return namesOf(image).every((name) => complete.some((reference) => reference.name === name));
}

/** Makes containerd's imported images equal to `images`. An image that fails does not hold up the others. */
export async function importImages(
  images: readonly ImportedImage[],
  { containerd, blobs }: { readonly containerd: Containerd; readonly blobs: Blobs },
  signal: AbortSignal,
): Promise<ImageReport> {
  await containerd.discardInterrupted(signal);
  const references = await containerd.list(signal);
  const report: ImageReport = [];
  for (const image of images) {
    const { name, digest } = image;
    try {
      if (!isPresent(image, references)) {
        const local = await blobs.gather(image, signal);
        await containerd.import(local, namesOf(image), signal);
        await blobs.release(local);
      }
      report.push({ name, digest });
    } catch (error) {
      signal.throwIfAborted();
      report.push({ name, digest, problem: describeError(error).slice(0, PROBLEM_LENGTH) });
    }
  }
  // Last, so that a new version reuses the layers of the one that it replaces.
  const desired = new Set(images.flatMap(namesOf));
  const obsolete = references.filter(({ name, imported }) => imported !== undefined && !desired.has(name));
  await containerd.remove(
    obsolete.map(({ name }) => name),
    signal,
  );
  return report;
}
