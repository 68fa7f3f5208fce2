import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import {
  digestHex,
  ImageDigest,
  ImageManifest,
  imageSpaceProblem,
  MAX_IMAGE_DOCUMENT_BYTES,
  variantsOf,
  type Architecture,
  type ImportedImage,
} from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { z } from "zod";
import { fetchFile, type Holder } from "../files/fetching.ts";
import { hashOfFile, readChunk, sizeOf } from "../files/chunks.ts";
import { PeerApiError } from "../peer-api/protocol.ts";
import type { Runtime } from "./runtime.ts";

/** A manifest fits into one chunk. */
const CHUNK_BYTES = MAX_IMAGE_DOCUMENT_BYTES;
const ABANDONED_MS = 6 * 3_600_000;

export const BlobRequest = z.object({ image: ImageDigest, blob: ImageDigest, offset: z.int().min(0) });
export type BlobRequest = z.infer<typeof BlobRequest>;

export interface BlobsOptions {
  readonly runtime: Pick<Runtime, "root" | "stateDirectory">;
  readonly holders: () => readonly Holder[];
  readonly request: (holder: Holder, request: BlobRequest, signal: AbortSignal) => Promise<Uint8Array>;
}

/** An image whose blobs are all on this node. */
export interface LocalImage {
  readonly manifest: { readonly mediaType: string; readonly digest: string; readonly size: number };
  /** Each is named by its digest. */
  readonly files: readonly string[];
}

/** Exchanges the blobs of imported images. Nodes serve them from containerd's content store, and keep no second copy. */
export class Blobs {
  readonly #options: BlobsOptions;
  readonly #staging: string;
  readonly #content: string;

  constructor(options: BlobsOptions) {
    this.#options = options;
    this.#staging = join(options.runtime.stateDirectory, "staging");
    this.#content = join(options.runtime.root, "io.containerd.content.v1.content/blobs/sha256");
  }

  /** Whether this node has ever received an image. */
  get isUsed(): boolean {
    return existsSync(this.#staging);
  }

  /**
   * Serves only staged blobs and those of `images`: containerd also holds images that were pulled with a user's credentials.
   * An upload need not be in `images`, because other nodes can read the new list before this one.
   */
  async serve({ image, blob, offset }: BlobRequest, images: readonly ImportedImage[]): Promise<Uint8Array> {
    const [manifest, path] = [this.#find(image), this.#find(blob)];
    const isStaged = [manifest, path].every((file) => file?.startsWith(this.#staging));
    const isListed = images.flatMap(variantsOf).some(({ digest }) => digest === image);
    if (manifest && path && (isStaged || isListed)) {
      const { config, layers } = await readManifest(manifest);
      if (blob === image || [config, ...layers].some(({ digest }) => digest === blob))
        return readChunk(path, offset, CHUNK_BYTES);
    }
    throw new PeerApiError(404, "blob not found");
  }

  /** Fetches the blobs that this node lacks. */
  async gather(
    { digest: image, sizeBytes }: Pick<ImportedImage, "digest" | "sizeBytes">,
    signal: AbortSignal,
  ): Promise<LocalImage> {
    await mkdir(this.#staging, { recursive: true, mode: 0o700 });
    const path = await this.#fetch(image, { digest: image }, signal);
    const { mediaType, config, layers } = await readManifest(path);
    const missing = layers.filter(({ digest }) => !this.#find(digest));
    // A further name for an image that containerd has takes no space.
    const isKnown = existsSync(join(this.#content, digestHex(image)));
    const needed = missing.reduce((sum, { size }) => sum + size, isKnown ? 0 : sizeBytes);
    const problem = imageSpaceProblem(needed, await statfs(this.#staging));
    if (problem !== undefined) throw new Error(problem);
    const files = new Set([path]);
    for (const blob of [config, ...layers]) files.add(await this.#fetch(image, blob, signal));
    return { manifest: { mediaType, digest: image, size: await sizeOf(path) }, files: [...files] };
  }

  /** Deletes the staged copies of an image that containerd now holds. */
  async release({ files }: LocalImage): Promise<void> {
    for (const file of files) if (file.startsWith(this.#staging)) await rm(file, { force: true });
  }

  /**
   * Fetches the variants that this node cannot run, and returns their files. They stay staged, for later nodes and backups. A variant
   * that fails does not hold up the others, and retains the blobs that it has: they may be the only copies.
   */
  async retain(
    images: readonly ImportedImage[],
    own: Architecture,
    signal: AbortSignal,
  ): Promise<{ readonly files: readonly string[]; readonly problems: readonly string[] }> {
    const files: string[] = [];
    const problems: string[] = [];
    for (const { architecture, digest } of images.flatMap(variantsOf)) {
      if (architecture === own) continue;
      try {
        files.push(...(await this.gather({ digest, sizeBytes: 0 }, signal)).files);
      } catch (error) {
        signal.throwIfAborted();
        problems.push(`${digest}: ${describeError(error)}`);
        files.push(...(await this.#presentFiles(digest)));
      }
    }
    return { files, problems };
  }

  /** Deletes what interrupted uploads and removed images left. Call it only while no import is pending. */
  async sweep(wallTime: number, retained: readonly string[]): Promise<void> {
    await mkdir(this.#staging, { recursive: true, mode: 0o700 });
    for (const name of await readdir(this.#staging)) {
      const path = join(this.#staging, name);
      if (retained.includes(path)) continue;
      const file = await stat(path).catch(() => undefined);
      if (file && wallTime - file.mtimeMs > ABANDONED_MS) await rm(path, { recursive: true, force: true });
    }
  }

  /** Returns the files that this node has of an image that may be incomplete. */
  async #presentFiles(image: string): Promise<readonly string[]> {
    const path = this.#find(image);
    if (path === undefined) return [];
    const manifest = await readManifest(path).catch(() => undefined);
    const blobs = manifest ? [manifest.config, ...manifest.layers] : [];
    return [path, ...blobs.flatMap(({ digest }) => this.#find(digest) ?? [])];
  }

  #find(digest: string): string | undefined {
    return [this.#staging, this.#content]
      .map((directory) => join(directory, digestHex(digest)))
      .find((path) => existsSync(path));
  }

  async #fetch(
    image: string,
    { digest: blob, size }: { digest: string; size?: number },
    signal: AbortSignal,
  ): Promise<string> {
    const found = this.#find(blob);
    if (found !== undefined) return found;
    const path = join(this.#staging, digestHex(blob));
    await fetchFile({
      what: `blob ${digestHex(blob).slice(0, 12)}`,
      path,
      holders: this.#options.holders(),
      request: async (holder, offset) => {
        const bytes = new Uint8Array(await this.#options.request(holder, { image, blob, offset }, signal));
        return { bytes, size: size ?? offset + bytes.length };
      },
      verify: async (tempPath) => {
        if (Buffer.from(await hashOfFile(tempPath)).toString("hex") !== digestHex(blob))
          throw new Error("its copy is damaged");
      },
    });
    return path;
  }
}

async function readManifest(path: string): Promise<ImageManifest> {
  if ((await sizeOf(path)) > MAX_IMAGE_DOCUMENT_BYTES)
    throw new Error("the digest is not that of a manifest");
  return ImageManifest.parse(JSON.parse(await readFile(path, "utf8")));
}
