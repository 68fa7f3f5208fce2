import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import { compareText, equalBytes, toHex, type Instant } from "@cluster-os/std";
import { isLaterStart, type ReceivedBeacon } from "./beacon.ts";

/** A node discovered on the LAN, with its newest beacon. */
export interface Neighbour {
  readonly beacon: ReceivedBeacon;
  readonly address: Address;
  readonly seenAt: Instant;
}

/** The result of processing a beacon. Only "new" and "known" come from the host that currently owns the node ID. */
export type BeaconResult = "new" | "known" | "stale" | "duplicate-identity";

/** One start of a process under a node ID. */
interface Start {
  readonly bootCounter: number;
  /** The highest sequence number received, so that a replayed beacon never counts, however old it is. */
  readonly sequence: number;
  readonly seenAt: Instant;
  /** How many of its beacons arrived while a later start was active, without a long gap between them. */
  readonly overlaps: number;
}

interface Entry extends Neighbour {
  readonly firstSeenAt: Instant;
  /** By instance. */
  readonly starts: Map<string, Start>;
  /** The cached result of {@link Neighbours.isContested}. It is read for every neighbor in every step. */
  isContested: boolean;
}

/**
 * A start expires after this long without a beacon. Then an earlier one is accepted too, as after a disk
 * restore.
 */
const START_EXPIRY_MS = 20_000;
/** One late beacon can come from a process that has exited. More than that indicate a second host. */
const MAX_OVERLAPS = 1;
const MAX_STARTS = 64;
/** Keeps a flood of invented identities from exhausting memory. The oldest are dropped. */
const MAX_NEIGHBOURS = 5_000;
/** Long enough for one of this node's beacons to have arrived. */
const UNREACHED_AFTER_MS = 5_000;

/** The nodes on the LAN according to their beacons: candidates and members of clusters. */
export class Neighbours {
  readonly #entries = new Map<NodeId, Entry>();
  #version = 0;

  /** Changes whenever a neighbor is updated or dropped. */
  get version(): number {
    return this.#version;
  }

  /**
   * Processes a beacon. Beacons can be recorded and replayed from anywhere, so the latest start wins. Beacons
   * of an earlier start are ignored while the latest is active, and are reported as a duplicate identity if
   * they continue.
   */
  onBeacon(beacon: ReceivedBeacon, address: Address, now: Instant): BeaconResult {
    const known = this.#entries.get(beacon.nodeId);
    const starts = known?.starts ?? new Map<string, Start>();
    const instance = toHex(beacon.instance);
    const start = starts.get(instance);
    if (start && beacon.sequence <= start.sequence) return "stale";
    this.#version += 1;
    const isOverlapping = known !== undefined && !isSuccessor(beacon, known, now);
    const before = start && now - start.seenAt <= START_EXPIRY_MS ? start.overlaps : 0;
    const overlaps = isOverlapping ? before + 1 : 0;
    const { bootCounter, sequence } = beacon;
    putLast(starts, instance, { bootCounter, sequence, seenAt: now, overlaps }, MAX_STARTS);
    if (isOverlapping) {
      known.isContested = isContested(known);
      return overlaps > MAX_OVERLAPS ? "duplicate-identity" : "stale";
    }
    const firstSeenAt = known?.firstSeenAt ?? now;
    const entry: Entry = { beacon, address, seenAt: now, firstSeenAt, starts, isContested: false };
    entry.isContested = isContested(entry);
    putLast(this.#entries, beacon.nodeId, entry, MAX_NEIGHBOURS);
    return known ? "known" : "new";
  }

  find(nodeId: NodeId): Neighbour | undefined {
    return this.#entries.get(nodeId);
  }

  /**
   * Whether two hosts with the same boot counter send beacons under one node ID. They must not both vote. A
   * single host never produces such beacons, so a replay cannot cause this.
   */
  isContested(nodeId: NodeId): boolean {
    return this.#entries.get(nodeId)?.isContested ?? false;
  }

  /**
   * Counts the non-members that have been visible for a while but report that they never saw another node.
   * This node's beacons do not reach them.
   */
  unreachedCount(now: Instant): number {
    return [...this.#entries.values()].filter(
      ({ beacon, seenAt, firstSeenAt }) =>
        beacon.clusterId === undefined &&
        !beacon.joinsOnly &&
        beacon.seenCount === 1 &&
        now - seenAt < UNREACHED_AFTER_MS &&
        now - firstSeenAt > UNREACHED_AFTER_MS,
    ).length;
  }

  /** Lists the wanted neighbors seen since `since`, sorted by node ID. Contested ones are omitted. */
  seenSince(since: Instant, isWanted: (beacon: ReceivedBeacon) => boolean): readonly Neighbour[] {
    return [...this.#entries.values()]
      .filter((entry) => entry.seenAt >= since && isWanted(entry.beacon) && !entry.isContested)
      .sort((left, right) => compareText(left.beacon.nodeId, right.beacon.nodeId));
  }
}

/** Whether a beacon is from the current start, from a later one, or from the only one that is still active. */
function isSuccessor(beacon: ReceivedBeacon, known: Entry, now: Instant): boolean {
  const isSame = equalBytes(beacon.instance, known.beacon.instance);
  return isSame || isLaterStart(beacon, known.beacon) || now - known.seenAt > START_EXPIRY_MS;
}

function isContested({ beacon, seenAt, starts }: Omit<Entry, "isContested">): boolean {
  return [...starts.values()].some(
    (start) =>
      start.overlaps > MAX_OVERLAPS &&
      start.bootCounter === beacon.bootCounter &&
      seenAt - start.seenAt <= START_EXPIRY_MS,
  );
}

/** Inserts or moves a key to the end of the map, and evicts the first one if the map is full. */
function putLast<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, most: number): void {
  map.delete(key);
  map.set(key, value);
  const [first] = map.keys();
  if (map.size > most && first !== undefined) map.delete(first);
}
