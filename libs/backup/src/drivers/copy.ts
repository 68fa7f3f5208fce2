import { join } from "node:path";
import { imageSizeText } from "@cluster-os/api";
import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { BackupError, hasReason } from "../errors.ts";
import { BACKUP_LAYOUT, INCOMPLETE_TAG, type Repository } from "./repository.ts";
import type { Source } from "./source.ts";

/** Unfinished work of the agents and of a restore. */
const EXCLUDED = ["system/drafts", "system/netboot", "system/restore", "system/environments/.*"];

const Count = z.number().default(0);
const Status = z.object({
  message_type: z.literal("status"),
  files_done: Count,
  bytes_done: Count,
  total_bytes: Count,
});
const Summary = z.object({
  snapshot_id: z.string(),
  files_new: Count,
  files_changed: Count,
  total_files_processed: Count,
  total_bytes_processed: Count,
  data_added_packed: Count,
});

export interface Copied {
  readonly id: string;
  readonly files: number;
  readonly filesRead: number;
  readonly bytes: number;
  readonly bytesAdded: number;
}

/** Copies a snapshot and the exported state. The last backup's size, if known, replaces a second walk of the tree. */
export async function copySnapshot(
  { run, host }: Repository,
  { wrapper, fsid, hasStableInodes, exists }: Source,
  lastBytes: number | undefined,
  report: (step: string) => void,
): Promise<Copied> {
  const { files, state } = BACKUP_LAYOUT;
  const args = [
    ...["backup", "--json", "--cleanup-cache", `--host=${host}`, `--tag=fs-${fsid}`, files, state],
    ...EXCLUDED.map((pattern) => `--exclude=${join(files, pattern)}`),
    // `--ignore-inode` also ignores ctime, and so misses a change that keeps size and mtime.
    ...(hasStableInodes ? [] : ["--ignore-inode"]),
    ...(lastBytes === undefined ? [] : ["--no-scan"]),
  ];
  let summary: z.output<typeof Summary> | undefined;
  const onLine = (line: string): void => {
    summary ??= parseJson(Summary, line);
    const status = parseJson(Status, line);
    if (!status) return;
    const total = lastBytes ?? status.total_bytes;
    const estimate = total > status.bytes_done ? ` of about ${imageSizeText(total)}` : "";
    report(`copying: ${status.files_done} files, ${imageSizeText(status.bytes_done)}${estimate}`);
  };
  try {
    await run(args, onLine, { wrapper }).finally(async () => {
      if (summary && !(await exists().catch(() => false))) await discard(run, summary.snapshot_id);
    });
  } catch (error) {
    if (summary && hasReason(error, "Incomplete"))
      await run(["tag", "--retry-lock=10m", `--add=${INCOMPLETE_TAG}`, summary.snapshot_id]);
    throw error;
  }
  if (!summary) throw new BackupError("Failed", "restic reported no snapshot");
  return {
    id: summary.snapshot_id,
    files: summary.total_files_processed,
    filesRead: summary.files_new + summary.files_changed,
    bytes: summary.total_bytes_processed,
    bytesAdded: summary.data_added_packed,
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
