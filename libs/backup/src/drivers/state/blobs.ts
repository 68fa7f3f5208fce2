import { existsSync } from "node:fs";
import { link, mkdir, readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  digestHex,
  IMAGE_STAGING_DIRECTORY,
  ImageManifest,
  variantsOf,
  type ImportedImage,
} from "@cluster-os/api";
import { runProgram } from "@cluster-os/host";
import { describeError } from "@cluster-os/std";

const BLOB_STORES: readonly string[] = [
  ...["/var/lib/containerd", "/var/lib/rancher/k3s/agent/containerd"].map((root) =>
    join(root, "io.containerd.content.v1.content/blobs/sha256"),
  ),
  IMAGE_STAGING_DIRECTORY,
];

/** Makes `directory` hold exactly the blobs of `images`. Returns a warning for each image that this node lacks. */
export async function exportBlobs(
  images: readonly ImportedImage[],
  directory: string,
  stores: readonly string[] = BLOB_STORES,
): Promise<readonly string[]> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const warnings: string[] = [];
  const needed = new Set<string>();
  const variants = images.flatMap((image) =>
    variantsOf(image).map(({ digest }) => ({ name: image.name, digest })),
  );
  for (const { name, digest } of variants) {
    try {
      const manifest = await addBlob(digestHex(digest), directory, stores);
      const { config, layers } = ImageManifest.parse(JSON.parse(await readFile(manifest, "utf8")));
      const blobs = [config, ...layers].map((blob) => digestHex(blob.digest));
      for (const blob of blobs) await addBlob(blob, directory, stores);
      for (const blob of [digestHex(digest), ...blobs]) needed.add(blob);
    } catch (error) {
      warnings.push(`the backup lacks the image ${name}: ${describeError(error)}; see cluster-os image list`);
    }
  }
  for (const name of await readdir(directory)) if (!needed.has(name)) await rm(join(directory, name));
  return warnings;
}

/** A hard link takes no space. It fails only if the store is on another mount. */
async function addBlob(name: string, directory: string, stores: readonly string[]): Promise<string> {
  const path = join(directory, name);
  if (existsSync(path)) return path;
  const source = stores.map((store) => join(store, name)).find((one) => existsSync(one));
  if (source === undefined) throw new Error("this node has not received it");
  await link(source, path).catch(async () => {
    await runProgram("cp", ["--preserve=timestamps", source, `${path}.new`]);
    await runProgram("sync", [`${path}.new`]);
    await rename(`${path}.new`, path);
  });
  return path;
}
