import type { NodeId } from "@cluster-os/identity";
import type { Address } from "@cluster-os/membership";
import { compareText, equalBytes, toHex, type Instant } from "@cluster-os/std";
import { isLaterStart, type HeardBeacon } from "./beacon.ts";

/** A machine that was heard on the LAN, by its newest beacon. */
export interface Neighbour {
  readonly beacon: HeardBeacon;
  readonly address: Address;
  readonly heardAt: Instant;
}

/** What hearing a beacon amounts to. Only what is "new" or "known" is of the machine that counts under its node ID. */
export type Hearing = "new" | "known" | "stale" | "duplicate-identity";

/** One start of a process under a node ID. */
interface Start {
  readonly bootCounter: number;
  /** The highest that was heard: no beacon counts twice, however long it was kept. */
  readonly sequence: number;
  readonly heardAt: Instant;
  /** How many of its beacons came while a later start was there, without a long silence between them. */
  readonly besides: number;
}

interface Entry extends Neighbour {
  readonly firstHeardAt: Instant;
  /** By instance. */
  readonly starts: Map<string, Start>;
  /** See {@link Neighbours.isContested}: kept, since it is asked of every neighbour at every step, and changes only with a beacon. */
  isContested: boolean;
}

/** A start that was silent for so long is over: then an earlier one counts, too, as after a disk was put back to an older copy. */
const SILENCE_MS = 20_000;
/** A process that ended may be heard once more; whoever goes on talking is another machine. */
const MOST_BESIDES = 1;
const MOST_STARTS = 64;
/** A flood of made-up identities does not fill the memory; the oldest are forgotten. */
const MAX_NEIGHBOURS = 5_000;
/** So many beacons long, one of this machine's would have got through. */
const DEAF_AFTER_MS = 5_000;

/** Who is on the LAN: unformed candidates and members of clusters, by their beacons. */
export class Neighbours {
  readonly #entries = new Map<NodeId, Entry>();
  #version = 0;

  /** Changes whenever somebody was heard or forgotten. */
  get version(): number {
    return this.#version;
  }

  /**
   * Anybody can record a beacon and send it again from elsewhere. So the latest start counts, and what comes of an earlier one
   * changes nothing while that is there; if it goes on, it is named.
   */
  hear(beacon: HeardBeacon, address: Address, now: Instant): Hearing {
    const known = this.#entries.get(beacon.nodeId);
    const starts = known?.starts ?? new Map<string, Start>();
    const instance = toHex(beacon.instance);
    const start = starts.get(instance);
    if (start && beacon.sequence <= start.sequence) return "stale";
    this.#version += 1;
    const isBeside = known !== undefined && !isSuccessor(beacon, known, now);
    const before = start && now - start.heardAt <= SILENCE_MS ? start.besides : 0;
    const besides = isBeside ? before + 1 : 0;
    const { bootCounter, sequence } = beacon;
    putLast(starts, instance, { bootCounter, sequence, heardAt: now, besides }, MOST_STARTS);
    if (isBeside) {
      known.isContested = isContested(known);
      return besides > MOST_BESIDES ? "duplicate-identity" : "stale";
    }
    const firstHeardAt = known?.firstHeardAt ?? now;
    const entry: Entry = { beacon, address, heardAt: now, firstHeardAt, starts, isContested: false };
    entry.isContested = isContested(entry);
    putLast(this.#entries, beacon.nodeId, entry, MAX_NEIGHBOURS);
    return known ? "known" : "new";
  }

  find(nodeId: NodeId): Neighbour | undefined {
    return this.#entries.get(nodeId);
  }

  /**
   * Whether two machines talk under one node ID that started equally often: from one machine no such beacons exist, so nobody else
   * can bring this about. They must not both vote.
   */
  isContested(nodeId: NodeId): boolean {
    return this.#entries.get(nodeId)?.isContested ?? false;
  }

  /**
   * How many machines without a cluster are heard, and have been for a while, that say they never heard another one:
   * what this machine sends does not reach them.
   */
  deafCount(now: Instant): number {
    return [...this.#entries.values()].filter(
      ({ beacon, heardAt, firstHeardAt }) =>
        beacon.clusterId === undefined &&
        !beacon.joinsOnly &&
        beacon.seenCount === 1 &&
        now - heardAt < DEAF_AFTER_MS &&
        now - firstHeardAt > DEAF_AFTER_MS,
    ).length;
  }

  /** Those heard since `since` that `isWanted`, by node ID; contested ones are left out. */
  heardSince(since: Instant, isWanted: (beacon: HeardBeacon) => boolean): readonly Neighbour[] {
    return [...this.#entries.values()]
      .filter((entry) => entry.heardAt >= since && isWanted(entry.beacon) && !entry.isContested)
      .sort((left, right) => compareText(left.beacon.nodeId, right.beacon.nodeId));
  }
}

/** Whether a beacon is of the start that counts, of a later one, or of the only one that is left. */
function isSuccessor(beacon: HeardBeacon, known: Entry, now: Instant): boolean {
  const isSame = equalBytes(beacon.instance, known.beacon.instance);
  return isSame || isLaterStart(beacon, known.beacon) || now - known.heardAt > SILENCE_MS;
}

function isContested({ beacon, heardAt, starts }: Omit<Entry, "isContested">): boolean {
  return [...starts.values()].some(
    (start) =>
      start.besides > MOST_BESIDES &&
      start.bootCounter === beacon.bootCounter &&
      heardAt - start.heardAt <= SILENCE_MS,
  );
}

/** The map's order is by when they were put; the first are forgotten. */
function putLast<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, most: number): void {
  map.delete(key);
  map.set(key, value);
  const [first] = map.keys();
  if (map.size > most && first !== undefined) map.delete(first);
}
