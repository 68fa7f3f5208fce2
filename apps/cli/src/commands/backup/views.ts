import {
  backupProblems,
  backupTimeText,
  imageSizeText,
  isBackupOverdue,
  runningBackup,
  type BackupProblem,
  type BackupRecord,
  type BackupSettings,
} from "@cluster-os/api";
import type { ListedBackup } from "@cluster-os/backup";
import { renderTable } from "../../output/table.ts";

export interface BackupStatus
  extends BackupSettings, Pick<BackupRecord, "running" | "lastSuccess" | "lastCheck" | "warnings"> {
  readonly isOverdue: boolean;
  readonly problems: readonly BackupProblem[];
}

export function statusOf(settings: BackupSettings, record: BackupRecord, nowMs: number): BackupStatus {
  const { lastSuccess, lastCheck, warnings } = record;
  return {
    ...settings,
    running: runningBackup(record, nowMs),
    lastSuccess,
    lastCheck,
    isOverdue: isBackupOverdue(record, nowMs),
    problems: backupProblems(record),
    warnings,
  };
}

export function scheduleText(schedule: string): string {
  return `daily at ${schedule.replace(/^[\d:]+/, "$& UTC")}`;
}

export function renderBackupStatus({
  target,
  schedule,
  running,
  lastSuccess: last,
  lastCheck,
  isOverdue,
  problems,
  warnings,
}: BackupStatus): string {
  const backup =
    last &&
    `${last.id.slice(0, 8)} of ${backupTimeText(last.at)}: ${last.files} files, ${imageSizeText(last.bytes)}, ${imageSizeText(last.bytesAdded)} added in ${Math.ceil(last.seconds)} s`;
  return [
    `Target:       ${target}, ${scheduleText(schedule)}`,
    `Last backup:  ${backup ?? "none yet"}${isOverdue ? "; the next is overdue" : ""}`,
    `Last check:   ${lastCheck ? backupTimeText(lastCheck.at) : "none yet"}`,
    ...(running ? [`Running:      on ${running.node}, ${running.step}`] : []),
    ...warnings.map((warning) => `Warning:      ${warning}`),
    ...problems.map(({ at, node, message }) => `Problem:      ${backupTimeText(at)}, on ${node}: ${message}`),
  ].join("\n");
}

export function renderBackups(backups: readonly ListedBackup[]): string {
  if (backups.length === 0) return "The target holds no backup yet";
  const rows = backups.map(({ id, time, cluster, isOwn, isComplete, files, bytes }) => [
    id.slice(0, 8),
    backupTimeText(time),
    isOwn ? "this" : cluster.slice(0, 8),
    String(files),
    imageSizeText(bytes),
    isComplete ? "yes" : "no",
  ]);
  return renderTable(["ID", "TIME", "CLUSTER", "FILES", "SIZE", "COMPLETE"], rows).trimEnd();
}
