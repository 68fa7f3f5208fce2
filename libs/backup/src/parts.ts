/**
 * A small backup is one restic snapshot. A large one has a snapshot for each range of paths, and a last one with only the cluster's state.
 */
import { z } from "zod";

export const INCOMPLETE_TAG = "incomplete";
export const HOST_PREFIX = "cluster-os-";
/** Before the host name of a part. Releases that do not know parts ignore such snapshots. */
export const PART_PREFIX = "part-of-";

/** A file counts as 1, and so do this many bytes. */
export const BYTES_PER_FILE = 200_000;
export const SMALLEST_PART = 25_000;

/** Paths below the root of the shared file system, in the order of a sorted walk. "" is the start, and undefined the end. */
export interface Range {
  readonly from: string;
  readonly to?: string | undefined;
}

export interface Size {
  readonly files: number;
  readonly bytes: number;
}

export interface Part extends Range, Size {
  readonly id: string;
}

export interface ListedBackup extends Size {
  readonly id: string;
  readonly time: string;
  readonly cluster: string;
  readonly isOwn: boolean;
  readonly isComplete: boolean;
  /** The restic snapshots that hold its files, in order. */
  readonly parts: readonly Part[];
}

const Count = z.number().default(0);
export const Snapshot = z.object({
  id: z.string(),
  time: z.string(),
  hostname: z.string().default(""),
  paths: z.array(z.string()).default([]),
  tags: z.array(z.string()).default([]),
  summary: z.object({ total_files_processed: Count, total_bytes_processed: Count }).prefault({}),
});
export type Snapshot = z.output<typeof Snapshot>;

/** All parts of the backup with this time have the tag. */
export function backupTag(time: string): string {
  return `backup-${new Date(time).toISOString().replace(/\.\d+/, "")}`;
}

/** A serial number orders the parts, so one that is taken again replaces the earlier one. */
export function partTags(time: string, serial: number, { from, to }: Range): string[] {
  const encode = (path: string): string => Buffer.from(path).toString("base64url");
  return [backupTag(time), `part-${serial}`, `from-${encode(from)}`, ...(to ? [`to-${encode(to)}`] : [])];
}

export function serialOf(snapshot: Snapshot): number {
  return Number(tagOf(snapshot, "part"));
}

function tagOf({ tags }: Snapshot, name: string): string | undefined {
  return tags.find((tag) => tag.startsWith(`${name}-`))?.slice(name.length + 1);
}

export function partOf(snapshot: Snapshot): Part {
  const [from = "", to] = ["from", "to"].map((name) => {
    const text = tagOf(snapshot, name);
    return text && Buffer.from(text, "base64url").toString();
  });
  const { total_files_processed: files, total_bytes_processed: bytes } = snapshot.summary;
  return { id: snapshot.id, from, to, files, bytes };
}

/** The backups of all clusters, oldest first. `state` is the path of the cluster's state in a snapshot. */
export function backupsOf(snapshots: readonly Snapshot[], host: string, state: string): ListedBackup[] {
  const groups = Map.groupBy(snapshots, (one) => `${one.hostname} backup-${tagOf(one, "backup")}`);
  const backups = snapshots.filter(({ hostname }) => hostname.startsWith(HOST_PREFIX));
  return backups
    .map((last) => {
      const key = `${PART_PREFIX}${last.hostname} ${backupTag(last.time)}`;
      const members = last.paths.join() === state ? inOrder(groups.get(key) ?? []) : [last];
      const parts = members.map(partOf);
      const all = [...new Set([...members, last])];
      return {
        id: last.id,
        time: new Date(last.time).toISOString(),
        cluster: last.hostname.slice(HOST_PREFIX.length),
        isOwn: last.hostname === host,
        isComplete: gapsOf(parts).length === 0 && !all.some(({ tags }) => tags.includes(INCOMPLETE_TAG)),
        ...sumOf(all.map(partOf)),
        parts,
      };
    })
    .sort((left, right) => Date.parse(left.time) - Date.parse(right.time));
}

/** A later snapshot supersedes those that start at or after its own start. */
function inOrder(snapshots: readonly Snapshot[]): Snapshot[] {
  let kept: Snapshot[] = [];
  for (const one of snapshots.toSorted((a, b) => serialOf(a) - serialOf(b)))
    kept = [...kept.filter((earlier) => isBefore(partOf(earlier).from, partOf(one).from)), one];
  return kept;
}

export function gapsOf(parts: readonly Range[]): Range[] {
  return ["", ...parts.map(({ to }) => to)].flatMap((from, index) =>
    from === undefined || from === parts[index]?.from ? [] : [{ from, to: parts[index]?.from }],
  );
}

export function sumOf(sizes: readonly Size[]): Size {
  const sum = (key: keyof Size): number => sizes.reduce((total, size) => total + size[key], 0);
  return { files: sum("files"), bytes: sum("bytes") };
}

function isBefore(path: string, other: string | undefined): boolean {
  const key = (text: string): Buffer => Buffer.from(text.replaceAll("/", "\0"));
  return other === undefined || key(path).compare(key(other)) < 0;
}

/** Whether the range can hold `path` or something below it. */
export function overlaps({ from, to }: Range, path: string): boolean {
  return isBefore(path, to) && (!isBefore(path, from) || from.startsWith(`${path}/`));
}

export interface NextPart extends Range {
  /** restic reads only the files that differ from this snapshot's. */
  readonly parent: string | undefined;
  /** The range is cut after `weight` files if it has more than `limit`. */
  readonly weight: number;
  readonly limit: number;
}

/**
 * A part has one parent, so it ends where that ended, unless the next ones are tiny. Each run of restic loads the whole index, so
 * parts grow with the backup, up to ten times the smallest. `earlier` is oldest first.
 */
export function nextPart(done: readonly Part[], earlier: readonly Part[], smallest: number): NextPart {
  const weightOf = ({ files, bytes }: Size): number => files + bytes / BYTES_PER_FILE;
  const from = done.at(-1)?.to ?? "";
  const at = (path: string): Part | undefined =>
    earlier.findLast((part) => !isBefore(path, part.from) && isBefore(path, part.to));
  let parent = at(from);
  let to = parent?.to;
  for (let next; parent && to !== undefined && (next = at(to)); to = next.to) {
    if (Math.min(weightOf(parent), weightOf(next)) >= smallest / 10) break;
    if (weightOf(next) > weightOf(parent)) parent = next;
  }
  const total = Math.max(weightOf(sumOf(done)), weightOf(sumOf(earlier)));
  const weight = Math.ceil(Math.min(10 * smallest, Math.max(smallest, total / 4)));
  return { from, to, parent: parent?.id, weight, limit: parent ? 2 * weight : weight };
}
