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

/** Paths are relative to the root of the shared file system. Without them, the whole cluster is restored. */
const RestoreRequest = z.object({
  backup: z.string(),
  path: z.string().optional(),
  to: z.string().optional(),
  mayReplace: z.boolean().optional(),
});
export type RestoreRequest = z.infer<typeof RestoreRequest>;

const RestoreJob = z.object({
  id: z.string(),
  request: RestoreRequest,
  node: z.string(),
  renewedAt: Time,
  runs: z.int(),
  /** The runs that have failed since the last finished step. */
  failures: z.int(),
  step: z.string(),
  /** The latest of the `stepCount` finished steps. */
  steps: z.array(z.string()),
  stepCount: z.int(),
  /** Present once it has ended. */
  result: z.object({ error: z.string(), damaged: z.int(), problems: z.int() }).partial().optional(),
});
export type RestoreJob = z.infer<typeof RestoreJob>;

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
  /** A backup in parts that the next run continues. */
  unfinished: z
    .object({
      at: Time,
      /** The snapshot of the file system that it reads. */
      snapshot: z.string().optional(),
      /** The starts of the finished parts' IDs, including those of attempts whose snapshot is gone. */
      parts: z.array(z.string()),
      filesRead: z.number(),
      bytesAdded: z.number(),
      /** The error about the first files that could not be read. */
      unread: z.string().optional(),
    })
    .optional(),
  /** The running or the last restore. */
  restore: RestoreJob.optional(),
  /** Each server's last failure since the last successful run, oldest first. */
  failures: z.array(Problem),
  /** Remains until a repair or a check of all data succeeds. */
  damage: Problem.optional(),
  lastCheck: z.object({ at: Time, part: z.int() }).optional(),
  /** The slices of an interrupted weekly check. */
  checking: z.object({ done: z.int(), of: z.int() }).optional(),
  isPruneDue: z.boolean().optional(),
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
