/**
 * The file that `env build` writes and `env import` reads. A checksum covers each of its bytes:
 *
 *     cluster-os-environment VERSION LENGTH SHA256\n
 *     the index: LENGTH bytes of JSON with that SHA256, holding the name, the manifest and the locks
 *     the SquashFS image, with the size and digest that the manifest gives
 */
import { createHash, hash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Readable } from "node:stream";
import {
  ARCHITECTURES,
  CONDA_PLATFORMS,
  ENVIRONMENT_FILES,
  EnvironmentManifest,
  EnvironmentName,
  environmentPrefix,
  type Architecture,
} from "@cluster-os/api";
import { CommandError, parseJson } from "@cluster-os/std";
import { z } from "zod";
import { readFileStart } from "../../drivers/files.ts";

const MAGIC = "cluster-os-environment";
const VERSION = "1";
const MAX_INDEX_BYTES = 8 * 2 ** 20;
/** The builder's limit. */
const MAX_IMAGE_GIB = 20;

const Index = z.object({
  name: EnvironmentName,
  texts: z.object({ manifest: z.string(), lock: z.string(), explicitLock: z.string() }),
});

export interface Bundle extends z.infer<typeof Index> {
  readonly manifest: EnvironmentManifest;
  readonly architecture: Architecture;
  openImage(): Readable;
}

/** Packs the builder's output directory. */
export async function writeBundle(path: string, name: string, directory: string): Promise<void> {
  const read = (file: string) => readFile(join(directory, file), "utf8");
  const { manifest, lock, explicitLock, image } = ENVIRONMENT_FILES;
  const texts = {
    manifest: await read(manifest),
    lock: await read(lock),
    explicitLock: await read(explicitLock),
  };
  const index = JSON.stringify({ name, texts });
  await writeFile(path, `${MAGIC} ${VERSION} ${Buffer.byteLength(index)} ${hash("sha256", index)}\n${index}`);
  await writeFile(path, createReadStream(join(directory, image)), { flag: "a", flush: true });
}

/** Reads the whole file, and throws unless it is intact. */
export async function readBundle(path: string): Promise<Bundle> {
  const { index, imageStart } = await readIndex(path);
  const manifest = parseJson(EnvironmentManifest, index.texts.manifest);
  const architecture = ARCHITECTURES.find((one) => CONDA_PLATFORMS[one] === manifest?.platform);
  if (!manifest || !architecture || manifest.prefix !== environmentPrefix(manifest.id))
    throw damaged(path, "its manifest is not valid");
  if (manifest.sizeBytes > MAX_IMAGE_GIB * 2 ** 30)
    throw new CommandError(`the image in ${path} is larger than the limit of ${MAX_IMAGE_GIB} GiB`, {
      hint: "split the environment",
    });
  const file = await stat(path).catch(() => undefined);
  if (!file?.isFile())
    throw new CommandError("a bundle cannot be read from a pipe", { hint: "save it as a file" });
  const expected = imageStart + manifest.sizeBytes;
  if (file.size !== expected) throw damaged(path, `it has ${file.size} bytes instead of ${expected}`);
  const openImage = () => createReadStream(path, { start: imageStart, highWaterMark: 2 ** 20 });
  const digest = createHash("sha256");
  for await (const chunk of openImage()) digest.update(chunk as Buffer);
  if (`sha256:${digest.digest("hex")}` !== manifest.digest)
    throw damaged(path, "the image has a wrong checksum");
  return { ...index, manifest, architecture, openImage };
}

async function readIndex(path: string): Promise<{ index: z.infer<typeof Index>; imageStart: number }> {
  const start = Buffer.from(await readFileStart(path, MAX_INDEX_BYTES));
  const [header = ""] = start.toString("latin1", 0, 128).split("\n");
  const [magic, version = "", length, checksum] = header.split(" ");
  if (magic !== MAGIC || !/^\d+$/.test(version))
    throw new CommandError(`${path} is not a file that \`cluster-os env build\` wrote`, {
      hint: "for an environment.yml, use `cluster-os env create NAME -f FILE`",
    });
  if (version !== VERSION)
    throw new CommandError(
      `${path} has format version ${version}, but this cluster-os reads version ${VERSION}`,
      {
        hint: "build it with the cluster's version of cluster-os, or upgrade the cluster",
      },
    );
  const bytes = start.subarray(header.length + 1).subarray(0, Number(length));
  const index = hash("sha256", bytes) === checksum ? parseJson(Index, bytes.toString()) : undefined;
  if (index === undefined) throw damaged(path, "its index is not valid");
  return { index, imageStart: header.length + 1 + bytes.length };
}

function damaged(path: string, reason: string): CommandError {
  return new CommandError(`${path} is damaged: ${reason}; nothing was changed`, {
    hint: "copy it again and eject the drive before you remove it; FAT32 cannot hold files above 4 GiB",
  });
}
