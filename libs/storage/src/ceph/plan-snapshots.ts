/** Decides which snapshots of the file system to take and to remove. */
import {
  fileSnapshotName,
  type FileSnapshot,
  type FileSnapshotSchedule,
  type StorageClusterReport,
} from "@cluster-os/api";

const HOUR_MS = 3_600_000;
const PERIODS = [
  ["hourly", HOUR_MS],
  ["daily", 24 * HOUR_MS],
  ["weekly", 7 * 24 * HOUR_MS],
] as const;
const FIRST_MONDAY = Date.UTC(1970, 0, 5);
/** A backup removes its own snapshot, unless it is killed. */
const BACKUP_LIFETIME_MS = 14 * 24 * HOUR_MS;
/** Usage that falls by less than this is noise from Ceph's journal. */
const FREED_BYTES = 32 * 2 ** 20;

export interface SnapshotInput {
  /** Oldest first. */
  readonly snapshots: readonly FileSnapshot[];
  readonly schedule: FileSnapshotSchedule | undefined;
  readonly space: Pick<StorageClusterReport, "nearFull" | "full" | "usedBytes">;
  /** False while a removal would free nothing. */
  readonly canTrim?: boolean;
  /** The usage at the previous step, if space was already short then. */
  readonly usedBytesBefore: number | undefined;
  readonly wallTime: number;
}

export interface SnapshotPlan {
  readonly create: readonly string[];
  /** To be removed only once the new ones exist. */
  readonly remove: readonly string[];
}

export function msUntilNextSnapshot(wallTime: number): number {
  return HOUR_MS - (wallTime % HOUR_MS);
}

/** Retention counts snapshots and ignores their age, so a cluster that was off for a month still has them. */
export function planSnapshots(input: SnapshotInput): SnapshotPlan {
  const { snapshots, schedule, space, wallTime } = input;
  if (space.nearFull || space.full) return { create: [], remove: toFreeSpace(input).map(({ name }) => name) };
  const create: string[] = [];
  const remove = snapshots.filter(
    ({ kind, takenAtMs }) => kind === "backup" && wallTime - takenAtMs > BACKUP_LIFETIME_MS,
  );
  for (const [kind, periodMs] of PERIODS) {
    const count = schedule?.[kind];
    if (count === undefined) continue;
    const periodOf = (time: number): number => Math.floor((time - FIRST_MONDAY) / periodMs);
    const lead = ({ takenAtMs }: FileSnapshot): number => periodOf(takenAtMs) - periodOf(wallTime);
    // Snapshots that a wrong clock dated in the future expire first, or they would displace all new ones.
    const series = snapshots
      .filter((one) => one.kind === kind)
      .toSorted((left, right) => Number(lead(right) > 0) - Number(lead(left) > 0));
    const isDue = count > 0 && !series.some((one) => lead(one) === 0);
    if (isDue) create.push(fileSnapshotName(kind, wallTime));
    remove.push(...series.slice(0, Math.max(0, series.length + Number(isDue) - count)));
  }
  return { create, remove: remove.map(({ name }) => name) };
}

/** Ceph does not report what a snapshot holds, and frees it in the background, so each step waits until usage stops falling. */
function toFreeSpace({
  snapshots,
  space,
  canTrim = true,
  usedBytesBefore = 0,
}: SnapshotInput): readonly FileSnapshot[] {
  if (!canTrim || usedBytesBefore - space.usedBytes > FREED_BYTES) return [];
  const unused = snapshots.filter(({ kind }) => kind !== "backup");
  if (!space.full) return unused.slice(0, 1);
  return unused.length > 0 ? unused.slice(0, Math.ceil(unused.length / 2)) : snapshots;
}
