/** A stored etcd snapshot. Its name encodes when it was taken. */
export interface StoredSnapshot {
  readonly name: string;
  /** Unix milliseconds. */
  readonly takenAt: number;
}

/** The number of most recent snapshots to retain. */
const RETAINED_NEWEST = 8;
/** The number of days for which the last snapshot of each day is also retained. */
const RETAINED_DAYS = 7;
const DAY_MS = 86_400_000;

/** Returns whether the next snapshot is due. Snapshots dated in the future come from a wrong clock, and are ignored. */
export function isSnapshotDue(
  stored: readonly StoredSnapshot[],
  { now, intervalMs }: { readonly now: number; readonly intervalMs: number },
): boolean {
  return !stored.some(({ takenAt }) => takenAt <= now && now - takenAt < intervalMs);
}

/** Returns the snapshots to delete. The newest one is always retained, regardless of the clock. */
export function snapshotsToPrune(stored: readonly StoredSnapshot[], now: number): readonly StoredSnapshot[] {
  const sorted = stored.toSorted((left, right) => right.takenAt - left.takenAt);
  const days = new Set<number>();
  return sorted.filter(({ takenAt }, at) => {
    const day = Math.floor(takenAt / DAY_MS);
    const isLastOfDay = !days.has(day);
    days.add(day);
    const isRecent = now - takenAt < RETAINED_DAYS * DAY_MS;
    return at >= RETAINED_NEWEST && !(isLastOfDay && isRecent);
  });
}

/** A live member that could store a replica. */
export interface Holder {
  readonly nodeId: string;
  readonly index: number;
  readonly isServer: boolean;
}

/** The number of other nodes that get a replica of each snapshot. */
export const SNAPSHOT_REPLICAS = 2;

/** Chooses the nodes for the replicas: servers first, because only they can decrypt them, then by index for stable placement. */
export function chooseHolders<H extends Holder>(others: readonly H[]): readonly H[] {
  return others
    .toSorted((left, right) => Number(right.isServer) - Number(left.isServer) || left.index - right.index)
    .slice(0, SNAPSHOT_REPLICAS);
}

const NAME = /^([0-9]{4})([0-9]{2})([0-9]{2})T([0-9]{2})([0-9]{2})([0-9]{2})Z$/;

export function snapshotName(takenAt: number): string {
  return new Date(takenAt).toISOString().replace(/[-:]|\.\d+/g, "");
}

/** Parses a snapshot's name into Unix milliseconds; undefined if the name is invalid. */
export function timeOfName(name: string): number | undefined {
  const [, ...parts] = NAME.exec(name) ?? [];
  if (parts.length === 0) return undefined;
  const [year, month, day, hour, minute, second] = parts;
  const time = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  return Number.isNaN(time) ? undefined : time;
}
