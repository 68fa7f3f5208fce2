import { createHash } from "node:crypto";
import { encodeCbor } from "@cluster-os/identity";
import { compareText, fromHex, toHex } from "@cluster-os/std";
import { z } from "zod";

/** SHA-256 as 64 hexadecimal digits. */
export type Hash = string;

/** Files are split into blocks of this size, so that unchanged parts of a large file are not sent or stored again. */
export const BLOCK_BYTES = 1024 * 1024;

/** A directory (kind "folder"), file or symbolic link. Paths are relative, separated by `/` and sorted by code unit. */
export type Entry =
  | { readonly kind: "folder"; readonly path: string; readonly mode: number }
  | {
      readonly kind: "file";
      readonly path: string;
      readonly mode: number;
      /** In bytes. */
      readonly size: number;
      /** The hash of the whole file. */
      readonly hash: Hash;
      /** The hash of each block of {@link BLOCK_BYTES}, in order. The last block may be shorter. An empty file has none. */
      readonly blocks: readonly Hash[];
    }
  | { readonly kind: "link"; readonly path: string; readonly target: string };

/** A manifest is malformed, truncated or corrupt. */
export class ManifestError extends Error {
  override readonly name = "ManifestError";
}

export function hashOf(bytes: Uint8Array): Hash {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Returns whether two snapshots have the same contents. */
export function sameEntries(left: readonly Entry[], right: readonly Entry[]): boolean {
  if (left.length !== right.length) return false;
  return left.every((entry, at) => {
    const other = right[at];
    return other !== undefined && sameEntry(entry, other);
  });
}

export function sameEntry(left: Entry, right: Entry): boolean {
  if (left === right) return true;
  if (left.path !== right.path) return false;
  if (left.kind === "link") return right.kind === "link" && left.target === right.target;
  if (left.kind === "folder") return right.kind === "folder" && left.mode === right.mode;
  // The file hash determines the block hashes.
  return (
    right.kind === "file" && left.mode === right.mode && left.size === right.size && left.hash === right.hash
  );
}

/** Sorts entries into the canonical manifest order. */
export function sortEntries(entries: readonly Entry[]): readonly Entry[] {
  return [...entries].sort((left, right) => compareText(left.path, right.path));
}

const Bytes32 = z.instanceof(Uint8Array).refine(({ length }) => length === 32);
const Mode = z.int().min(0).max(0o7777);
const Path = z.string().max(4096).refine(isSafePath);
/** Schema of a CBOR-decoded entry, as written by `encodeEntry`. */
export const PackedEntry = z.union([
  z.tuple([z.literal(0), Path, Mode]),
  z.tuple([z.literal(1), Path, Mode, z.int().min(0), Bytes32, z.array(Bytes32)]),
  z.tuple([z.literal(2), Path, z.string().min(1).max(4096)]),
]);
const encoded = new WeakMap<Entry, Uint8Array>();

/** Encodes an entry as CBOR. The result is cached for the entry's lifetime, because most entries recur in the next snapshot. */
export function encodeEntry(entry: Entry): Uint8Array {
  const known = encoded.get(entry);
  if (known) return known;
  const bytes = encodeCbor(packEntry(entry));
  encoded.set(entry, bytes);
  return bytes;
}

function packEntry(entry: Entry): readonly unknown[] {
  switch (entry.kind) {
    case "folder":
      return [0, entry.path, entry.mode];
    case "file": {
      const isSingleBlock = entry.blocks.length === 1 && entry.blocks[0] === entry.hash;
      return [
        1,
        entry.path,
        entry.mode,
        entry.size,
        fromHex(entry.hash),
        isSingleBlock ? [] : entry.blocks.map(fromHex),
      ];
    }
    case "link":
      return [2, entry.path, entry.target];
  }
}

/** Converts a packed entry. Throws ManifestError if its size and block count disagree. */
export function unpackEntry(packed: z.infer<typeof PackedEntry>): Entry {
  if (packed[0] === 0) return { kind: "folder", path: packed[1], mode: packed[2] };
  if (packed[0] === 2) return { kind: "link", path: packed[1], target: packed[2] };
  const [, path, mode, size, raw, blocks] = packed;
  const hash = toHex(raw);
  const count = Math.ceil(size / BLOCK_BYTES);
  // A file of one block lists no blocks, because the block's hash is the file's hash.
  const all = count === 1 && blocks.length === 0 ? [hash] : blocks.map(toHex);
  if (all.length !== count) throw new ManifestError(`${path} has ${size} bytes in ${all.length} blocks`);
  return { kind: "file", path, mode, size, hash, blocks: all };
}

/** Returns whether a path stays inside the directory. */
export function isSafePath(path: string): boolean {
  return (
    !path.includes("\0") && path.split("/").every((part) => part !== "" && part !== "." && part !== "..")
  );
}
