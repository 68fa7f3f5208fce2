import { hash } from "node:crypto";
import { copyFile, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { FilePiece, PackageRead } from "@cluster-os/api";
import { decodeCbor, encodeCbor } from "@cluster-os/identity";
import { fetchFile, type Holder } from "../files/fetching.ts";
import { hashOfFile, CHUNK_BYTES, readChunk } from "../files/chunks.ts";
import type { PeerApiClient } from "../peer-api/client.ts";
import { parseBody, PeerApiError, type PeerHandler } from "../peer-api/protocol.ts";

const PACKAGES = { topic: "package-read", extension: "deb", pieceBytes: CHUNK_BYTES };
export const BUNDLES = { topic: "bundle-read", extension: "bundle", pieceBytes: 512 * 1024 };

export interface PackageStoreOptions {
  readonly directory: string;
  /** The type of the stored files. Default: Debian packages. */
  readonly kind?: typeof PACKAGES;
  readonly peers: Pick<PeerApiClient, "request">;
  /** Returns the abort signal for one chunk. */
  readonly signal: () => AbortSignal;
}

/** Stores upgrade packages on this node, named by their SHA-256. */
export class PackageStore {
  readonly #options: PackageStoreOptions;
  readonly #kind: typeof PACKAGES;

  constructor(options: PackageStoreOptions) {
    this.#options = options;
    this.#kind = options.kind ?? PACKAGES;
  }

  /** Serves the stored packages to any member, in chunks. They are public downloads, not secrets. */
  get handlers(): Readonly<Record<string, PeerHandler>> {
    return {
      [this.#kind.topic]: async (_from, body) => {
        const { sha256, offset } = parseBody(this.#kind.topic, PackageRead, body);
        const path = this.path(sha256);
        const { size } = await stat(path).catch(() => {
          throw new PeerApiError(404, `this node has no package ${sha256}`);
        });
        const bytes = new Uint8Array(await readChunk(path, offset, this.#kind.pieceBytes));
        return encodeCbor({ size, bytes } satisfies FilePiece);
      },
    };
  }

  path(sha256: string): string {
    return join(this.#options.directory, `${sha256}.${this.#kind.extension}`);
  }

  /** Copies a file into the store and returns its SHA-256. The original is no longer needed afterwards. */
  async add(file: string): Promise<string> {
    const { directory } = this.#options;
    await mkdir(directory, { recursive: true, mode: 0o700 });
    // Different files can be added at the same time.
    const tempPath = join(directory, `${hash("sha256", file)}.draft`);
    try {
      await copyFile(file, tempPath);
      await flush(tempPath);
      const sha256 = hex(await hashOfFile(tempPath));
      await rename(tempPath, this.path(sha256));
      return sha256;
    } finally {
      await rm(tempPath, { force: true });
    }
  }

  /** Returns the package's path, after fetching it from a holder unless it is stored intact. Rejects with each holder's error. */
  async get(sha256: string, holders: readonly Holder[]): Promise<string> {
    const path = this.path(sha256);
    if (await isIntact(path, sha256)) return path;
    await rm(path, { force: true });
    await fetchFile({
      what: `package ${sha256}`,
      path,
      holders,
      request: (holder, offset) => this.#readChunk(holder, { sha256, offset }),
      verify: async (tempPath) => {
        if (!(await isIntact(tempPath, sha256))) throw new Error("the received file has the wrong checksum");
      },
    });
    await this.keepOnly(sha256);
    return path;
  }

  async #readChunk({ nodeId: to, address }: Holder, read: PackageRead): Promise<FilePiece> {
    const { peers, signal } = this.#options;
    const call = { to, address, topic: this.#kind.topic, body: encodeCbor(read), signal: signal() };
    return FilePiece.parse(decodeCbor(await peers.request(call)));
  }

  /** Deletes all other packages. Call it once no node needs to fetch them. */
  async keepOnly(...digests: readonly string[]): Promise<void> {
    const { directory } = this.#options;
    const kept = digests.map((sha256) => this.path(sha256));
    for (const path of (await readdir(directory)).map((name) => join(directory, name)))
      if (!kept.includes(path)) await rm(path, { force: true });
  }
}

async function isIntact(path: string, sha256: string): Promise<boolean> {
  return hashOfFile(path).then(
    (hash) => hex(hash) === sha256,
    () => false,
  );
}

async function flush(path: string): Promise<void> {
  await using file = await open(path, "r+");
  await file.sync();
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
