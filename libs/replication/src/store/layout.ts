import type { Hash } from "../entry.ts";
import { encodeManifest, type Manifest } from "../manifest.ts";
import type { Position } from "../position.ts";
import type { StoredPromise } from "./stored-promise.ts";
import { encodePromise } from "./stored-promise.ts";

/**
 * One disk operation, with paths relative to the store's directory. File contents are durable only after `sync`, and directory
 * entries only after `sync-folder`.
 */
export type DiskStep =
  | { readonly kind: "make-folder"; readonly path: string }
  /** Creates or replaces a file. */
  | { readonly kind: "write"; readonly path: string; readonly bytes: Uint8Array }
  /** Fsyncs these files, in any order. */
  | { readonly kind: "sync"; readonly paths: readonly string[] }
  | { readonly kind: "sync-folder"; readonly path: string }
  | { readonly kind: "rename"; readonly from: string; readonly to: string }
  /** Succeeds if the file does not exist. */
  | { readonly kind: "remove"; readonly path: string };

/*
 * promise                          the epoch and leader that this replica follows
 * blocks/ab/abcd...                each named by the SHA-256 of its content
 * manifests/0000000003-0000000041  epoch and sequence; written only after all of its blocks
 */
export const PROMISE_FILE = "promise";
export const BLOCKS_DIRECTORY = "blocks";
export const MANIFESTS_DIRECTORY = "manifests";

const EPOCH_DIGITS = 10;
const SEQUENCE_DIGITS = 16;

export function blockDirectory(hash: Hash): string {
  return `${BLOCKS_DIRECTORY}/${hash.slice(0, 2)}`;
}

export function blockPath(hash: Hash): string {
  return `${blockDirectory(hash)}/${hash}`;
}

export function manifestFile({ epoch, sequence }: Position): string {
  return `${String(epoch).padStart(EPOCH_DIGITS, "0")}-${String(sequence).padStart(SEQUENCE_DIGITS, "0")}`;
}

/** Parses the position from a manifest's file name. Returns undefined for any other name. */
export function manifestPosition(file: string): Position | undefined {
  const [, epoch, sequence] = /^(\d{10})-(\d{16})$/.exec(file) ?? [];
  return epoch === undefined ? undefined : { epoch: Number(epoch), sequence: Number(sequence) };
}

/** Returns the steps that create an empty store. */
export function createStoreSteps(): readonly DiskStep[] {
  return [
    { kind: "make-folder", path: BLOCKS_DIRECTORY },
    { kind: "make-folder", path: MANIFESTS_DIRECTORY },
    { kind: "sync-folder", path: "." },
  ];
}

export function promiseSteps(promise: StoredPromise): readonly DiskStep[] {
  return replaceSteps(".", PROMISE_FILE, encodePromise(promise));
}

/** Writes a block directly under its final name. Its hash reveals a torn write, and no manifest refers to it yet. */
export function putSteps(hash: Hash, bytes: Uint8Array): readonly DiskStep[] {
  return [
    { kind: "make-folder", path: blockDirectory(hash) },
    { kind: "write", path: blockPath(hash), bytes },
  ];
}

/**
 * Returns the steps of a commit. `fresh` lists the blocks written since the last commit. The sync order is block contents, block
 * names, manifest contents, manifest name. A crash before the final rename leaves the previous snapshot, and a crash after it
 * leaves this one.
 */
export function commitSteps(manifest: Manifest, fresh: readonly Hash[]): readonly DiskStep[] {
  const directories = [...new Set(fresh.map(blockDirectory))];
  const blocks: readonly DiskStep[] =
    fresh.length === 0
      ? []
      : [
          { kind: "sync", paths: fresh.map(blockPath) },
          ...directories.map((path): DiskStep => ({ kind: "sync-folder", path })),
          { kind: "sync-folder", path: BLOCKS_DIRECTORY },
        ];
  return [...blocks, ...replaceSteps(MANIFESTS_DIRECTORY, manifestFile(manifest), encodeManifest(manifest))];
}

/** Removes manifests before blocks, so that no manifest ever exists without its blocks. */
export function discardSteps(positions: readonly Position[], hashes: readonly Hash[]): readonly DiskStep[] {
  if (positions.length + hashes.length === 0) return [];
  return [
    ...positions.map((position): DiskStep => ({
      kind: "remove",
      path: `${MANIFESTS_DIRECTORY}/${manifestFile(position)}`,
    })),
    { kind: "sync-folder", path: MANIFESTS_DIRECTORY },
    ...hashes.map((hash): DiskStep => ({ kind: "remove", path: blockPath(hash) })),
  ];
}

function replaceSteps(directory: string, file: string, bytes: Uint8Array): readonly DiskStep[] {
  const path = directory === "." ? file : `${directory}/${file}`;
  const temporary = `${path}.new`;
  return [
    { kind: "write", path: temporary, bytes },
    { kind: "sync", paths: [temporary] },
    { kind: "rename", from: temporary, to: path },
    { kind: "sync-folder", path: directory },
  ];
}
