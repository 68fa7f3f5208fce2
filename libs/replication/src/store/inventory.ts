import type { Hash } from "../entry.ts";
import { blocksOf, decodeManifest, positionOf, type Manifest } from "../manifest.ts";
import { comparePositions, type Position } from "../position.ts";
import type { StoredPromise } from "./stored-promise.ts";
import { manifestPosition } from "./layout.ts";
import { decodePromise } from "./stored-promise.ts";

/** The verified contents of a store. */
export interface Inventory {
  readonly promise: StoredPromise | undefined;
  /** Intact snapshots, oldest first. */
  readonly snapshots: readonly Manifest[];
  /** The newest damaged snapshot, if it is newer than all intact ones. */
  readonly lost: Position | undefined;
  /** Blocks that match their hashes. */
  readonly blocks: readonly Hash[];
}

/** The raw contents of a store. */
export interface StoreContents {
  readonly promise: Uint8Array | undefined;
  /** By file name. */
  readonly manifests: ReadonlyMap<string, Uint8Array>;
  /** Blocks that were read and match their hashes. */
  readonly blocks: ReadonlySet<Hash>;
}

export const EMPTY_INVENTORY: Inventory = { promise: undefined, snapshots: [], lost: undefined, blocks: [] };

/**
 * Determines which contents of a store are usable. A snapshot with a damaged manifest or a missing block is lost, and the
 * manifest's file name gives its position. A damaged promise throws, because a replica that forgot its promise must not respond.
 */
export function takeInventory({ promise, manifests, blocks }: StoreContents, name: string): Inventory {
  const snapshots: Manifest[] = [];
  const broken: Position[] = [];
  for (const [file, bytes] of manifests) {
    const position = manifestPosition(file);
    if (!position) continue;
    const manifest = readIntact(bytes, position, name, blocks);
    if (manifest) snapshots.push(manifest);
    else broken.push(position);
  }
  snapshots.sort(comparePositions);
  const last = snapshots.at(-1);
  const lost = broken.sort(comparePositions).at(-1);
  const isLost = lost !== undefined && (!last || comparePositions(lost, last) > 0);
  return {
    promise: promise && decodePromise(promise),
    snapshots,
    lost: isLost ? lost : undefined,
    blocks: [...blocks],
  };
}

function readIntact(
  bytes: Uint8Array,
  position: Position,
  name: string,
  blocks: ReadonlySet<Hash>,
): Manifest | undefined {
  try {
    const manifest = decodeManifest(bytes);
    const isExpected = manifest.name === name && comparePositions(positionOf(manifest), position) === 0;
    return isExpected && [...blocksOf(manifest).keys()].every((hash) => blocks.has(hash))
      ? manifest
      : undefined;
  } catch {
    return undefined;
  }
}
