import { createCipheriv, createDecipheriv } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { appendFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { deriveKey } from "@cluster-os/identity";
import { utf8, type Rng } from "@cluster-os/std";
import { readChunk } from "../files/chunks.ts";

/** The file's first bytes, which identify the format version. */
const MAGIC = Buffer.from("cluster-os/snapshot/v1\n");
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = "chacha20-poly1305";
const HEAD_BYTES = MAGIC.length + NONCE_BYTES;

/** A snapshot is corrupt, or belongs to another cluster. */
export class SnapshotError extends Error {
  override readonly name = "SnapshotError";
}

/** Derives the snapshot key from the authority key, which only servers have. */
export function snapshotKey(authoritySeed: Uint8Array, clusterId: string): Uint8Array {
  return deriveKey(authoritySeed, utf8(clusterId), "cluster-os/snapshot/v1");
}

/** Compresses and encrypts a file. The output (mode 0600) gets its final name once it is complete. */
export async function encryptFile(from: string, to: string, key: Uint8Array, rng: Rng): Promise<void> {
  const tempPath = `${to}.draft`;
  const nonce = rng.bytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(MAGIC, { plaintextLength: 0 });
  try {
    await writeFile(tempPath, Buffer.concat([MAGIC, nonce]), { mode: 0o600 });
    const out = createWriteStream(tempPath, { flags: "a" });
    await pipeline(createReadStream(from), createGzip({ level: 6 }), cipher, out);
    await appendFile(tempPath, cipher.getAuthTag(), { flush: true });
    await rename(tempPath, to);
  } finally {
    await rm(tempPath, { force: true });
  }
}

/** Decrypts and decompresses a file. Throws a SnapshotError, and leaves no output, if authentication fails. */
export async function decryptFile(from: string, to: string, key: Uint8Array): Promise<void> {
  const tempPath = `${to}.draft`;
  try {
    await decryptTo(from, key, createWriteStream(tempPath, { mode: 0o600, flush: true }));
    await rename(tempPath, to);
  } finally {
    await rm(tempPath, { force: true });
  }
}

async function decryptTo(from: string, key: Uint8Array, out: Writable): Promise<void> {
  const { size } = await stat(from);
  if (size < HEAD_BYTES + TAG_BYTES) throw new SnapshotError(`${from} is not a snapshot: it is too short`);
  const head = await readChunk(from, 0, HEAD_BYTES);
  const [, format = "1"] = /^cluster-os\/snapshot\/v([0-9]+)\n/.exec(head.toString("latin1")) ?? [];
  if (Number(format) > 1)
    throw new SnapshotError(
      `${from} was written by a newer release, in format ${format}; install that release to restore it`,
    );
  if (!head.subarray(0, MAGIC.length).equals(MAGIC)) throw new SnapshotError(`${from} is not a snapshot`);
  const nonce = head.subarray(MAGIC.length);
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(MAGIC, { plaintextLength: 0 });
  decipher.setAuthTag(await readChunk(from, size - TAG_BYTES, TAG_BYTES));
  try {
    const ciphertext = createReadStream(from, { start: HEAD_BYTES, end: size - TAG_BYTES - 1 });
    await pipeline(ciphertext, decipher, createGunzip(), out);
  } catch (cause) {
    throw new SnapshotError(`cannot decrypt ${from}: it is damaged or belongs to another cluster`, { cause });
  }
}

/** Throws a SnapshotError unless the file can be decrypted. Writes nothing. */
export async function verifyFile(path: string, key: Uint8Array): Promise<void> {
  await decryptTo(path, key, new Writable({ write: (_chunk, _encoding, done) => done() }));
}
