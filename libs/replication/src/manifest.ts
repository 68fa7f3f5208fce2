import { decodeCbor, encodeCbor, encodeCborArray } from "@cluster-os/identity";
import { compareText, concatBytes, equalBytes, fromHex } from "@cluster-os/std";
import { z } from "zod";
import {
  BLOCK_BYTES,
  encodeEntry,
  hashOf,
  ManifestError,
  PackedEntry,
  unpackEntry,
  type Entry,
  type Hash,
} from "./entry.ts";
import type { Position } from "./position.ts";

/** Identifies a member of a replica set, for example by its node name. */
export type ReplicaId = string;

/**
 * Describes the whole directory at one point in time, and names the leader that read it. A snapshot is a manifest and its blocks.
 */
export interface Manifest extends Position {
  /** The name of the replicated directory, such as "slurmctld". */
  readonly name: string;
  readonly leader: ReplicaId;
  /** The replica set from this snapshot on. */
  readonly replicas: readonly ReplicaId[];
  readonly entries: readonly Entry[];
}

const VERSION = 1;
export const CHECKSUM_BYTES = 32;

const encoded = new WeakMap<Manifest, Uint8Array>();

/**
 * Encodes a manifest as deterministic CBOR followed by its SHA-256, which detects a torn or altered manifest before it is parsed.
 * The result is cached for the manifest's lifetime, because the leader needs it for its own disk and for every follower.
 */
export function encodeManifest(manifest: Manifest): Uint8Array {
  const known = encoded.get(manifest);
  if (known) return known;
  const { name, epoch, sequence, leader, replicas, entries } = manifest;
  const fields = [VERSION, name, epoch, sequence, leader, replicas].map(encodeCbor);
  const body = encodeCborArray([...fields, encodeCborArray(entries.map(encodeEntry))]);
  const bytes = concatBytes(body, fromHex(hashOf(body)));
  encoded.set(manifest, bytes);
  return bytes;
}

/** Returns the SHA-256 at the end of the encoded manifest. */
export function checksumOf(manifest: Manifest): Uint8Array {
  return encodeManifest(manifest).subarray(-CHECKSUM_BYTES);
}

/** Decodes a manifest. Throws ManifestError if it is corrupt or malformed, or contains an unsafe path. */
export function decodeManifest(bytes: Uint8Array): Manifest {
  const body = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  if (!equalBytes(fromHex(hashOf(body)), bytes.subarray(body.length))) {
    throw new ManifestError("the manifest's checksum does not match");
  }
  const [, name, epoch, sequence, leader, replicas, packed] = parse(body);
  const entries = packed.map(unpackEntry);
  checkTree(entries);
  const manifest = { name, epoch, sequence, leader, replicas, entries };
  encoded.set(manifest, bytes);
  return manifest;
}

/** Returns whether `bytes` encodes `manifest`, by comparing only the checksums. */
export function isEncoded(manifest: Manifest, bytes: Uint8Array): boolean {
  return equalBytes(checksumOf(manifest), bytes.subarray(-CHECKSUM_BYTES));
}

/** Caches only one snapshot, because a leader retains several and each has thousands of blocks. */
let last: { readonly of: readonly Entry[]; readonly blocks: ReadonlyMap<Hash, number> } | undefined;

/** Returns the hash and size of every block of a snapshot. Consecutive calls for the same snapshot use a cached result. */
export function blocksOf({ entries }: Pick<Manifest, "entries">): ReadonlyMap<Hash, number> {
  if (last?.of === entries) return last.blocks;
  const blocks = new Map<Hash, number>();
  for (const entry of entries)
    if (entry.kind === "file")
      for (const [at, hash] of entry.blocks.entries())
        blocks.set(hash, Math.min(BLOCK_BYTES, entry.size - at * BLOCK_BYTES));
  last = { of: entries, blocks };
  return blocks;
}

export function positionOf({ epoch, sequence }: Position): Position {
  return { epoch, sequence };
}

export const ReplicaIds = z.array(z.string().min(1).max(253)).min(1).max(64);
const Body = z.tuple([
  z.literal(VERSION),
  z.string().min(1).max(64),
  z.int().min(0),
  z.int().min(1),
  z.string().min(1).max(253),
  ReplicaIds,
  z.array(PackedEntry),
]);

function parse(body: Uint8Array): z.infer<typeof Body> {
  try {
    return Body.parse(decodeCbor(body));
  } catch (cause) {
    throw new ManifestError("the manifest is malformed", { cause });
  }
}

/**
 * Throws ManifestError unless the paths are sorted and unique and every parent directory is listed. The last rule prevents a
 * restore from writing through a symbolic link.
 */
export function checkTree(entries: readonly Entry[]): void {
  const directories = new Set<string>();
  let previous: string | undefined;
  for (const { path, kind } of entries) {
    if (previous !== undefined && compareText(previous, path) >= 0) {
      throw new ManifestError(`${path} is out of order`);
    }
    previous = path;
    const slash = path.lastIndexOf("/");
    if (slash >= 0 && !directories.has(path.slice(0, slash))) {
      throw new ManifestError(`${path} has no parent directory in the snapshot`);
    }
    if (kind === "folder") directories.add(path);
  }
}
