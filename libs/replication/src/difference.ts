import { decodeCbor, encodeCbor, encodeCborArray } from "@cluster-os/identity";
import { compareText, concatBytes } from "@cluster-os/std";
import { z } from "zod";
import { encodeEntry, ManifestError, PackedEntry, sameEntry, unpackEntry, type Entry } from "./entry.ts";
import {
  CHECKSUM_BYTES,
  checksumOf,
  checkTree,
  ReplicaIds,
  type Manifest,
  type ReplicaId,
} from "./manifest.ts";
import type { ReplicationRules } from "./rules.ts";

const VERSION = 1;

/** The difference between two snapshots of the same leader and epoch. */
interface Difference {
  readonly replicas: readonly ReplicaId[];
  /** Paths of removed entries. */
  readonly removed: readonly string[];
  /** New or changed entries, sorted by path. */
  readonly changed: readonly Entry[];
}

/**
 * Encodes the changes that turn `base` into `next`, which must have the same leader and epoch. Appends the SHA-256 of `next`, so
 * that the receiver can verify the manifest that it rebuilds.
 */
export function encodeDifference(base: Manifest, next: Manifest): Uint8Array {
  const { removed, changed } = compare(base.entries, next.entries);
  const fields = [VERSION, next.replicas, removed].map(encodeCbor);
  return concatBytes(
    encodeCborArray([...fields, encodeCborArray(changed.map(encodeEntry))]),
    checksumOf(next),
  );
}

/** Rebuilds snapshot `sequence` from `base` and a difference. Throws ManifestError if the result is not the leader's manifest. */
export function applyDifference(
  base: Manifest,
  sequence: number,
  bytes: Uint8Array,
  { isRebuilt }: Pick<ReplicationRules, "isRebuilt">,
): Manifest {
  const body = bytes.subarray(0, Math.max(0, bytes.length - CHECKSUM_BYTES));
  const { replicas, removed, changed } = parse(body);
  const entries = merge(base.entries, new Set(removed), changed);
  checkTree(entries);
  const manifest = { ...base, sequence, replicas, entries };
  if (!isRebuilt(checksumOf(manifest), bytes.subarray(body.length))) {
    throw new ManifestError("the manifest rebuilt from a difference does not match the leader's checksum");
  }
  return manifest;
}

/** Compares two sorted lists of entries. */
function compare(before: readonly Entry[], after: readonly Entry[]): Pick<Difference, "removed" | "changed"> {
  const removed: string[] = [];
  const changed: Entry[] = [];
  let at = 0;
  for (const entry of after) {
    let old = before[at];
    for (; old && compareText(old.path, entry.path) < 0; old = before[(at += 1)]) removed.push(old.path);
    const existed = old?.path === entry.path;
    if (existed) at += 1;
    if (!old || !existed || !sameEntry(old, entry)) changed.push(entry);
  }
  return { removed: [...removed, ...before.slice(at).map(({ path }) => path)], changed };
}

/** Merges two sorted lists into a sorted one. Unchanged entries keep their identity, so their cached encoding is reused. */
function merge(
  before: readonly Entry[],
  removed: ReadonlySet<string>,
  changed: readonly Entry[],
): readonly Entry[] {
  const entries: Entry[] = [];
  let at = 0;
  for (const old of before) {
    let next = changed[at];
    for (; next && compareText(next.path, old.path) < 0; next = changed[(at += 1)]) entries.push(next);
    if (next?.path !== old.path && !removed.has(old.path)) entries.push(old);
  }
  return [...entries, ...changed.slice(at)];
}

const Body = z.tuple([z.literal(VERSION), ReplicaIds, z.array(z.string()), z.array(PackedEntry)]);

function parse(body: Uint8Array): Difference {
  try {
    const [, replicas, removed, packed] = Body.parse(decodeCbor(body));
    return { replicas, removed, changed: packed.map(unpackEntry) };
  } catch (cause) {
    throw new ManifestError("the manifest difference is malformed", { cause });
  }
}
