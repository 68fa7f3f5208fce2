/** Reads a tar archive as a stream. Nothing is extracted, so the paths in it are only names. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { posix } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";
import { imageSizeText, MAX_IMAGE_BYTES, MAX_IMAGE_DOCUMENT_BYTES } from "@cluster-os/api";
import { Parser, type ReadEntry } from "tar";

const MAX_ENTRIES = 10_000;
const MAX_TEXT_BYTES = 16 * MAX_IMAGE_DOCUMENT_BYTES;
const MAGIC_BYTES = 4;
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
  readonly unpacked: Content;
  /** The content of a small file that may be JSON. */
  readonly text: string | undefined;
}

/** The files of an archive by path, with links resolved. */
export type Archive = ReadonlyMap<string, ArchiveFile>;

type Chunks = AsyncIterable<Buffer>;
type Visitor = (entry: ReadEntry, path: string) => Promise<void>;

/** Calls `visit` for one entry after the other. It may read the entry's content. */
export async function visitEntries(file: string, visit: Visitor): Promise<void> {
  const source = createReadStream(file, { highWaterMark: 2 ** 20 });
  try {
    const input = Readable.from((await decompress(source)).chunks);
    await new Promise<void>((resolve, reject) => {
      let visited = Promise.resolve();
      const parser = new Parser({ strict: true, brotli: false });
      parser.on("entry", (entry: ReadEntry) => {
        visited = visited.then(async () => {
          await visit(entry, posix.normalize(entry.path));
          entry.resume();
        });
        visited.catch(reject);
      });
      parser.on("error", reject).on("end", () => resolve(visited));
      parser.on("drain", () => input.resume());
      input.on("error", reject).on("end", () => parser.end());
      input.on("data", (chunk: Buffer) => parser.write(chunk) || input.pause());
    });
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
  const kept: Buffer[] = [];
  async function* read(): Chunks {
    for await (const chunk of entry) {
      stored.update(chunk);
      if (entry.size <= MAX_IMAGE_DOCUMENT_BYTES) kept.push(chunk);
      yield chunk;
    }
  }
  const { compression, chunks } = await decompress(read());
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (Math.max(size, entry.size) > MAX_IMAGE_BYTES)
      throw new Error(`a layer is over the limit of ${imageSizeText(MAX_IMAGE_BYTES)}`);
    if (compression) unpacked.update(chunk);
  }
  const digest = `sha256:${stored.digest("hex")}`;
  const content = Buffer.concat(kept);
  return {
    path,
    digest,
    size: entry.size,
    compression,
    unpacked: { digest: compression ? `sha256:${unpacked.digest("hex")}` : digest, size },
    text: /^\s*[[{]/.test(content.toString("latin1", 0, 64)) ? content.toString() : undefined,
  };
}

/** Recognizes the compression by the first bytes. */
async function decompress(source: Chunks): Promise<{ compression: string | undefined; chunks: Chunks }> {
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
    chunks: format ? pipeline(whole(), format.open(), () => undefined) : whole(),
  };
}
