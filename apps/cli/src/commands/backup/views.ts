import {
  backupProblems,
  backupTimeText,
  imageSizeText,
  isBackupOverdue,
  runningBackup,
  runningRestore,
  type BackupProblem,
  type BackupRecord,
  STORAGE_MOUNT_POINT,
  type BackupSettings,
  type RestoreJob,
} from "@cluster-os/api";
import { RESTORE_REPORT, type ListedBackup } from "@cluster-os/backup";
import { quantity } from "@cluster-os/std";
import { renderTable } from "../../output/table.ts";

export interface BackupStatus
  extends BackupSettings, Pick<BackupRecord, "running" | "lastSuccess" | "lastCheck" | "warnings"> {
  readonly unfinished?: { readonly at: string; readonly parts: number } | undefined;
  readonly restore?: { readonly node: string; readonly state: string } | undefined;
  readonly isOverdue: boolean;
  readonly problems: readonly BackupProblem[];
}

export function statusOf(settings: BackupSettings, record: BackupRecord, nowMs: number): BackupStatus {
  const { lastSuccess, lastCheck, warnings, unfinished, restore } = record;
  return {
    ...settings,
    running: runningBackup(record, nowMs),
    lastSuccess,
    lastCheck,
    unfinished: unfinished && { at: unfinished.at, parts: unfinished.parts.length },
    restore: restore && {
      node: restore.node,
      state: restoreState(restore, runningRestore(record, nowMs) !== undefined),
    },
    isOverdue: isBackupOverdue(record, nowMs),
    problems: backupProblems(record),
    warnings,
  };
}

function restoreState({ result, step, renewedAt }: RestoreJob, isRunning: boolean): string {
  if (!result) return isRunning ? step || "running" : "interrupted; it continues within minutes";
  const count = (result.damaged ?? 0) + (result.problems ?? 0);
  const report =
    count > 0 ? ` with ${quantity(count, "exception")}; see ${STORAGE_MOUNT_POINT}/${RESTORE_REPORT}` : "";
  return `ended on ${backupTimeText(renewedAt)}${result.error === undefined ? report : `: ${result.error}`}`;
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
  unfinished,
  restore,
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
    ...(unfinished
      ? [
          `Unfinished:   the backup of ${backupTimeText(unfinished.at)} has saved ${quantity(unfinished.parts, "part")}; leave the cluster on to finish it sooner`,
        ]
      : []),
    ...(restore ? [`Restore:      on ${restore.node}, ${restore.state}`] : []),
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
