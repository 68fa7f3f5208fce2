/** Copies the files part by part, and records each finished part. */
import { join } from "node:path";
import { imageSizeText, type BackupRecord } from "@cluster-os/api";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { BackupError, hasReason } from "../errors.ts";
import {
  backupTag,
  BYTES_PER_FILE,
  INCOMPLETE_TAG,
  nextPart,
  PART_PREFIX,
  partOf,
  partTags,
  serialOf,
  SMALLEST_PART,
  sumOf,
  type NextPart,
  type Part,
  type Size,
} from "../parts.ts";
import { outsidePatterns } from "../patterns.ts";
import type { RunLock } from "./lock.ts";
import { BACKUP_LAYOUT, type Repository } from "./repository.ts";
import { runReader } from "./restic.ts";
import type { Source } from "./source.ts";

const { files: FILES, state: STATE, links: LINKS } = BACKUP_LAYOUT;
/** Unfinished work of the agents and of a restore. */
const EXCLUDED = ["system/drafts", "system/netboot", "system/restore", "system/environments/.*"].map(
  (pattern) => join(FILES, pattern),
);

const Count = z.number().default(0);
const Status = z.object({ message_type: z.literal("status"), files_done: Count, bytes_done: Count });
const Summary = z.object({
  snapshot_id: z.string(),
  files_new: Count,
  files_changed: Count,
  total_files_processed: Count,
  total_bytes_processed: Count,
  data_added_packed: Count,
});

type Unfinished = NonNullable<BackupRecord["unfinished"]>;
type Counts = Pick<Unfinished, "filesRead" | "bytesAdded">;

export interface Copy {
  readonly repository: Repository;
  readonly source: Source;
  readonly lock: RunLock;
  readonly exportState: () => Promise<void>;
  readonly signal: AbortSignal;
}

interface Saved extends Size, Counts {
  readonly id: string;
  /** Names the files that could not be read. */
  readonly unread: string | undefined;
}

/** Continues the unfinished backup if `source` is its snapshot. Otherwise its parts still save reading the files again. */
export async function copySnapshot(
  copy: Copy,
  now: string,
): Promise<Size & Counts & { readonly id: string; readonly at: string }> {
  const { repository, source, lock } = copy;
  const { snapshots, backups } = await repository.snapshots();
  const stored = lock.record.unfinished;
  const finished = (stored?.parts ?? []).flatMap((id) => snapshots.filter((one) => one.id.startsWith(id)));
  const isResumed =
    source.name !== undefined && stored?.snapshot === source.name && finished.length === stored.parts.length;
  const parts = finished.map(({ id }) => id.slice(0, 12));
  let progress: Unfinished = isResumed
    ? stored
    : { at: now, snapshot: source.name, parts, filesRead: 0, bytesAdded: 0 };
  const { at } = progress;
  const isOwn = ({ tags }: { tags: string[] }): boolean => tags.includes(backupTag(at));
  const done: Part[] = finished.filter(isOwn).map(partOf);
  const last = backups.findLast((one) => one.isOwn);
  const earlier = [...(last?.parts ?? []), ...finished.filter((one) => !isOwn(one)).map(partOf)];
  const report = ({ files, bytes }: Size): void => {
    const total = sumOf([...done, { files, bytes }]);
    const estimate = last && last.bytes > total.bytes ? ` of about ${imageSizeText(last.bytes)}` : "";
    lock.report(
      `copying: part ${done.length + 1}, ${total.files} files, ${imageSizeText(total.bytes)}${estimate}`,
    );
  };

  // `restic restore latest` must never find a part and take it for the backup, so parts are a second older.
  const timeFlag = (offsetMs: number): string =>
    `--time=${new Date(Date.parse(at) + offsetMs).toISOString().slice(0, 19).replace("T", " ")}`;
  let lastArgs = [timeFlag(0), STATE];
  let serial = Math.max(0, ...snapshots.filter(isOwn).map(serialOf));
  while (done.length === 0 || done.at(-1)?.to) {
    report({ files: 0, bytes: 0 });
    const part = await cut(copy, nextPart(done, earlier, source.smallestPart ?? SMALLEST_PART));
    const parent = part.parent ? `--parent=${part.parent}` : "--force";
    if (part.from === "" && part.to === undefined) {
      lastArgs = [parent, FILES, STATE];
      break;
    }
    const saved = await save(copy, report, [
      ...[`--host=${PART_PREFIX}${repository.host}`, timeFlag(-1000), parent, FILES, LINKS],
      ...partTags(at, ++serial, part).map((tag) => `--tag=${tag}`),
      ...outsidePatterns(FILES, part).map((pattern) => `--exclude=${pattern}`),
    ]);
    done.push({ ...part, ...saved });
    progress = {
      ...progress,
      ...addCounts(progress, saved),
      parts: [...progress.parts, saved.id.slice(0, 12)],
      unread: progress.unread ?? saved.unread,
    };
    await lock.save({ unfinished: progress });
  }

  await copy.exportState();
  const tags = [`fs-${source.fsid}`, ...(progress.unread ? [INCOMPLETE_TAG] : [])];
  const saved = await save(copy, report, [`--host=${repository.host}`, `--tag=${tags.join()}`, ...lastArgs]);
  if (saved.unread && !progress.unread)
    await repository.run(["tag", "--retry-lock=10m", `--add=${INCOMPLETE_TAG}`, saved.id]);
  await lock.save({ unfinished: undefined });
  const unread = progress.unread ?? saved.unread;
  if (unread) throw new BackupError("Incomplete", unread);
  return { id: saved.id, at, ...sumOf([...done, saved]), ...addCounts(progress, saved) };
}

function addCounts(left: Counts, right: Counts): Counts {
  return { filesRead: left.filesRead + right.filesRead, bytesAdded: left.bytesAdded + right.bytesAdded };
}

/** Shortens the range if it holds too much, and lists its hard links. */
async function cut({ source, signal }: Copy, part: NextPart): Promise<NextPart> {
  const { from, to = "", weight, limit } = part;
  const args = [FILES, LINKS, from, to, ...[weight, limit, BYTES_PER_FILE].map(String), ...EXCLUDED];
  const lines: string[] = [];
  await runReader([...source.wrapper, source.cutProgram, ...args], (line) => void lines.push(line), signal);
  return { ...part, to: parseJson(z.string(), lines[0]) ?? part.to };
}

async function save(
  { repository: { run }, source }: Copy,
  report: (size: Size) => void,
  selection: readonly string[],
): Promise<Saved> {
  const args = [
    // Reading a small file mostly waits for Ceph.
    ...["backup", "--json", "--cleanup-cache", "--no-scan", "--read-concurrency=6", ...selection],
    ...EXCLUDED.map((pattern) => `--exclude=${pattern}`),
    // `--ignore-inode` also ignores ctime, and so misses a change that keeps size and mtime.
    ...(source.hasStableInodes ? [] : ["--ignore-inode"]),
  ];
  let summary: z.output<typeof Summary> | undefined;
  let unread: string | undefined;
  const onLine = (line: string): void => {
    summary ??= parseJson(Summary, line);
    const status = parseJson(Status, line);
    if (status) report({ files: status.files_done, bytes: status.bytes_done });
  };
  await run(args, onLine, { wrapper: source.wrapper })
    .catch((error: unknown) => {
      if (!summary || !hasReason(error, "Incomplete")) throw error;
      unread = error.detail;
    })
    .finally(async () => {
      if (summary && !(await source.exists().catch(() => false))) await discard(run, summary.snapshot_id);
    });
  if (!summary) throw new BackupError("Failed", "restic reported no snapshot");
  return {
    id: summary.snapshot_id,
    files: summary.total_files_processed,
    filesRead: summary.files_new + summary.files_changed,
    bytes: summary.total_bytes_processed,
    bytesAdded: summary.data_added_packed,
    unread,
  };
}

/** A deleted snapshot can return wrong contents without an error, and later backups would reuse them for every unchanged file. */
async function discard(run: Repository["run"], id: string): Promise<never> {
  await run(["forget", "--retry-lock=10m", id]);
  throw new BackupError(
    "Failed",
    "the backup was discarded, because its snapshot is no longer available",
    "free space in shared storage, then cluster-os backup now",
  );
}
