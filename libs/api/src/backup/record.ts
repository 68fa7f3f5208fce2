import { parseJson } from "@cluster-os/std";
import { z } from "zod";

export const BACKUP_REASONS = [
  "TargetMissing",
  "TargetFull",
  "AccessDenied",
  "WrongPassword",
  "Damaged",
  "Locked",
  "Incomplete",
  "Failed",
] as const;
export type BackupReason = (typeof BACKUP_REASONS)[number];

const Time = z.iso.datetime();
const Problem = z.object({
  at: Time,
  node: z.string(),
  reason: z.enum(BACKUP_REASONS).catch("Failed"),
  message: z.string(),
});
export type BackupProblem = z.infer<typeof Problem>;

/** The results of the backups to one target, and the lock that allows one run at a time. */
const BackupRecord = z.object({
  target: z.string(),
  since: Time,
  /** Once the repository has existed, a run never creates it: the share may only be unmounted. */
  hasRepository: z.boolean().optional(),
  running: z.object({ id: z.string(), node: z.string(), renewedAt: Time, step: z.string() }).optional(),
  lastSuccess: z
    .object({
      id: z.string(),
      at: Time,
      node: z.string(),
      seconds: z.number(),
      files: z.number(),
      filesRead: z.number(),
      bytes: z.number(),
      bytesAdded: z.number(),
    })
    .optional(),
  /** Each server's last failure since the last successful run, oldest first. */
  failures: z.array(Problem),
  /** Remains until a check of all data passes. */
  damage: Problem.optional(),
  lastCheck: z.object({ at: Time, part: z.int() }).optional(),
  warnings: z.array(z.string()),
});
export type BackupRecord = z.infer<typeof BackupRecord>;

export const BACKUP_RECORD_ENTRY = "record.json";

/** Undefined if the ConfigMap's entry is absent or unreadable. */
export function parseBackupRecord(text: string | undefined): BackupRecord | undefined {
  return parseJson(BackupRecord, text);
}

/** Returns the record if it describes this target, or else an empty one with the same lock. */
export function backupRecordFor(
  target: string,
  record: BackupRecord | undefined,
  nowMs: number,
): BackupRecord {
  if (record?.target === target) return record;
  return {
    target,
    since: new Date(nowMs).toISOString(),
    running: record?.running,
    failures: [],
    warnings: [],
  };
}

export function backupProblems({ failures, damage }: BackupRecord): BackupProblem[] {
  const last = failures.at(-1);
  return [last, last?.reason === "Damaged" ? undefined : damage].filter((problem) => problem !== undefined);
}
