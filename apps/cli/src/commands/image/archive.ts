/** Reads a tar archive as a stream. Nothing is extracted, so the paths in it are only names. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { posix } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { imageSizeText, MAX_IMAGE_BYTES, MAX_IMAGE_DOCUMENT_BYTES } from "@cluster-os/api";
import { entries, type ReadEntry } from "tar";

const MAX_ENTRIES = 10_000;
const MAX_TEXT_BYTES = 16 * MAX_IMAGE_DOCUMENT_BYTES;
const MAGIC_BYTES = 4;
/** A typical ratio, for the size of a layer that is not unpacked here. */
const ZSTD_RATIO = 3;
const COMPRESSIONS = [
  { name: "gzip", magic: "1f8b08", open: createGunzip },
  { name: "zstd", magic: "28b52ffd", open: createZstdDecompress },
];

interface Content {
  readonly digest: string;
  readonly size: number;
}

export interface ArchiveFile extends Content {
  readonly path: string;
  readonly compression: string | undefined;
  /** With zstd, the digest is unknown and the size is an estimate. */
  readonly unpacked: { readonly digest?: string; readonly size: number };
  /** The content of a small file that may be JSON. */
  readonly text: string | undefined;
}

/** The files of an archive by path, with links resolved. */
export type Archive = ReadonlyMap<string, ArchiveFile>;

type Chunks = AsyncIterable<Uint8Array>;
type Visitor = (entry: ReadEntry, path: string) => Promise<void>;

/** Calls `visit` for one entry after the other. It may read the entry's content. */
export async function visitEntries(file: string, visit: Visitor): Promise<void> {
  const source = createReadStream(file, { highWaterMark: 2 ** 20 });
  try {
    for await (const entry of entries((await decompress(source)).chunks, { strict: true }))
      await visit(entry, posix.normalize(entry.path));
  } finally {
    source.destroy();
  }
}

/** Reads and hashes every file. */
export async function scanArchive(file: string): Promise<Archive> {
  const files = new Map<string, ArchiveFile>();
  const links = new Map<string, string>();
  const total = { entries: 0, textBytes: 0 };
  await visitEntries(file, async (entry, path) => {
    if (++total.entries > MAX_ENTRIES || total.textBytes > MAX_TEXT_BYTES)
      throw new Error(
        `it is over the limit of ${MAX_ENTRIES} files or ${imageSizeText(MAX_TEXT_BYTES)} of JSON`,
      );
    if (entry.linkpath)
      links.set(path, posix.join(entry.type === "Link" ? "." : posix.dirname(path), entry.linkpath));
    if (entry.type !== "File") return;
    const scanned = await scanFile(entry, path);
    total.textBytes += scanned.text?.length ?? 0;
    files.set(path, scanned);
  });
  for (const [path, target] of links) {
    const linked = files.get(target);
    if (linked) files.set(path, linked);
  }
  return files;
}

async function scanFile(entry: ReadEntry, path: string): Promise<ArchiveFile> {
  const [stored, unpacked] = [createHash("sha256"), createHash("sha256")];
  const kept: Uint8Array[] = [];
  async function* read(): Chunks {
    for await (const chunk of entry.body) {
      stored.update(chunk);
      if (entry.size <= MAX_IMAGE_DOCUMENT_BYTES) kept.push(chunk);
      yield chunk;
    }
  }
  // Node reads only the first zstd frame, and Podman writes layers with one frame for each file.
  const { compression, chunks } = await decompress(read(), "zstd");
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (Math.max(size, entry.size) > MAX_IMAGE_BYTES)
      throw new Error(`a layer is over the limit of ${imageSizeText(MAX_IMAGE_BYTES)}`);
    if (compression === "gzip") unpacked.update(chunk);
  }
  const digest = `sha256:${stored.digest("hex")}`;
  const content = Buffer.concat(kept);
  return {
    path,
    digest,
    size: entry.size,
    compression,
    unpacked:
      compression === "zstd"
        ? { size: size * ZSTD_RATIO }
        : { digest: compression ? `sha256:${unpacked.digest("hex")}` : digest, size },
    text: /^\s*[[{]/.test(content.toString("latin1", 0, 64)) ? content.toString() : undefined,
  };
}

/** Recognizes the compression by the first bytes, and undoes it unless it is `keep`. */
async function decompress(
  source: Chunks,
  keep?: string,
): Promise<{ compression: string | undefined; chunks: Chunks }> {
  const iterator = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < MAGIC_BYTES) {
    const next = await iterator.next();
    if (next.done) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* whole(): Chunks {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  const format = COMPRESSIONS.find(({ magic }) => head.toString("hex", 0, MAGIC_BYTES).startsWith(magic));
  // Errors reach the reader of the last stream.
  return {
    compression: format?.name,
    chunks: format && format.name !== keep ? pipeline(whole(), format.open(), () => undefined) : whole(),
  };
}
