import { backupProblems, type BackupReason, type BackupRecord } from "./record.ts";
import type { BackupSettings } from "./settings.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** A run's lock expires if it is not renewed for this long. */
export const BACKUP_LOCK_MS = 5 * MINUTE_MS;

export const NO_BACKUPS = "none; run `cluster-os backup setup`";

export const BACKUP_REASON_TEXTS: Readonly<Record<BackupReason, string>> = {
  TargetMissing: "the backup target is missing",
  TargetFull: "the backup target is full",
  AccessDenied: "access to the backup target is denied",
  WrongPassword: "the recovery password is wrong",
  Damaged: "the backup repository is damaged",
  Locked: "the backup repository is locked",
  Incomplete: "the backup lacks some files",
  Failed: "the operation failed",
};

/** A time far in the future was written with a wrong clock, and must not suspend backups. */
function isWithin(time: string, ms: number, nowMs: number): boolean {
  const age = nowMs - Date.parse(time);
  return age <= ms && age > -BACKUP_LOCK_MS;
}

export function runningBackup(record: BackupRecord | undefined, nowMs: number): BackupRecord["running"] {
  const running = record?.running;
  return running && isWithin(running.renewedAt, BACKUP_LOCK_MS, nowMs) ? running : undefined;
}

/** Whether this server should start a backup. After a failure, the other servers try first. */
export function isBackupDue(
  { target, schedule }: BackupSettings,
  record: BackupRecord | undefined,
  node: string,
  nowMs: number,
): boolean {
  if (runningBackup(record, nowMs)) return false;
  if (record?.target !== target) return true;
  const [, time = "", offset = "Z"] = /^([\d:]+)(.+)?$/.exec(schedule) ?? [];
  const sinceSlotMs = (nowMs - Date.parse(`2000-01-01T${time.padStart(5, "0")}${offset}`)) % DAY_MS;
  const last = record.failures.at(-1);
  // Files that cannot be read would be missing again, and a full target would be filled again.
  if (last?.reason === "Incomplete" || last?.reason === "TargetFull")
    return !isWithin(last.at, sinceSlotMs, nowMs);
  if (last)
    return !record.failures.some((one) =>
      isWithin(one.at, one.node === node ? HOUR_MS : 5 * MINUTE_MS, nowMs),
    );
  return (
    (record.running ?? record.unfinished) !== undefined ||
    !isWithin(record.lastSuccess?.at ?? record.since, sinceSlotMs, nowMs)
  );
}

export function runningRestore(record: BackupRecord | undefined, nowMs: number): BackupRecord["restore"] {
  const job = record?.restore;
  return job && !job.result && isWithin(job.renewedAt, BACKUP_LOCK_MS, nowMs) ? job : undefined;
}

/** Whether this server should run the restore: its own, or one whose server is gone. */
export function isRestoreDue(record: BackupRecord | undefined, node: string, nowMs: number): boolean {
  const job = record?.restore;
  return job !== undefined && !job.result && (job.node === node || !runningRestore(record, nowMs));
}

export function isBackupOverdue({ lastSuccess, since }: BackupRecord, nowMs: number): boolean {
  return nowMs - Date.parse(lastSuccess?.at ?? since) > 2 * DAY_MS;
}

export function backupTimeText(time: string): string {
  return `${new Date(time).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

/** The line of `cluster-os status`. All users see it, so it names no file. */
export function describeBackups(record: BackupRecord, nowMs: number): string {
  const problems = [
    ...(isBackupOverdue(record, nowMs) ? ["overdue"] : []),
    ...backupProblems(record).map(({ reason }) =>
      reason === "Failed" ? "the last attempt failed" : BACKUP_REASON_TEXTS[reason],
    ),
  ];
  return [
    record.lastSuccess ? `last on ${backupTimeText(record.lastSuccess.at)}` : "none yet",
    ...(runningBackup(record, nowMs) ? ["one is running"] : record.unfinished ? ["one is unfinished"] : []),
    ...(runningRestore(record, nowMs) ? ["a restore is running"] : []),
    ...new Set(problems),
    ...(record.damage ? ["run `cluster-os backup repair`"] : []),
    ...(problems.length + record.warnings.length > 0 ? ["see `cluster-os backup status`"] : []),
  ].join("; ");
}
