import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readFile, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { MIB, run } from "@cluster-os/disks";
import { z } from "zod";
import { InstallError, messageOf } from "../error.ts";

const Manifest = z.object({
  version: z.literal(1),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.int().positive(),
  unpackedBytes: z.int().positive(),
});

/** The verified squashfs of the system. */
export interface Payload {
  readonly path: string;
  readonly bytes: number;
  readonly unpackedBytes: number;
  readonly builtAt: Date;
}

type Progress = (fraction: number) => void;

/** `server` is where a network boot has downloaded the image from. */
export async function verifyPayload(
  mediumDirectory: string,
  progress: Progress,
  server?: string,
): Promise<Payload> {
  try {
    return await verify(join(mediumDirectory, "live"), progress);
  } catch (error) {
    if (server !== undefined) {
      throw new InstallError(
        `the system image from ${server} is damaged: ${messageOf(error)}.`,
        "Restart this PC to download it again. If that fails too, test its memory, or install from the stick.",
      );
    }
    throw new InstallError(
      `the system image on the stick is damaged: ${messageOf(error)}.`,
      "Save a copy of cluster-os.yaml, which holds your join key. Then download the image again, write it to a stick,",
      "and put your copy on that stick.",
    );
  }
}

async function verify(directory: string, progress: Progress): Promise<Payload> {
  const manifest = await readManifest(join(directory, "filesystem.json"));
  const path = join(directory, "filesystem.squashfs");
  const { size } = await stat(path);
  if (size !== manifest.bytes) throw new Error(`it has ${size} bytes instead of ${manifest.bytes}`);
  const hash = createHash("sha256");
  let first: Buffer | undefined;
  let done = 0;
  progress(0);
  for await (const chunk of createReadStream(path, { highWaterMark: 4 * MIB }) as AsyncIterable<Buffer>) {
    first ??= chunk;
    hash.update(chunk);
    done += chunk.length;
    progress(done / size);
  }
  if (first === undefined || hash.digest("hex") !== manifest.sha256) throw new Error("its checksum is wrong");
  // The squashfs superblock has the creation time at byte 8.
  return {
    path,
    bytes: size,
    unpackedBytes: manifest.unpackedBytes,
    builtAt: new Date(first.readUInt32LE(8) * 1000),
  };
}

async function readManifest(path: string): Promise<z.infer<typeof Manifest>> {
  try {
    return Manifest.parse(JSON.parse(await readFile(path, "utf8")));
  } catch {
    throw new Error("live/filesystem.json is missing or not valid");
  }
}

/** Unpacks into a mounted file system. Progress is measured by the space used there. */
export async function unpackPayload(payload: Payload, root: string, progress: Progress): Promise<void> {
  const free = async (): Promise<number> => {
    const { bfree, bsize } = await statfs(root);
    return bfree * bsize;
  };
  const before = await free();
  progress(0);
  const timer = setInterval(() => {
    free().then(
      (now) => progress(Math.min(0.99, (before - now) / payload.unpackedBytes)),
      () => undefined,
    );
  }, 1000);
  try {
    // The default queues take 512 MB of memory.
    const queues = ["-data-queue", "64", "-frag-queue", "64"];
    await run("unsquashfs", ["-force", "-no-progress", ...queues, "-dest", root, payload.path]);
  } finally {
    clearInterval(timer);
  }
  progress(1);
}
