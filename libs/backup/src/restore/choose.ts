import type { Part } from "../parts.ts";

export interface Backup {
  readonly id: string;
  readonly time: string;
  /** Whether this cluster took it. */
  readonly isOwn: boolean;
  /** False if something could not be read when it was taken. */
  readonly isComplete?: boolean;
  readonly cluster?: string;
  readonly parts?: readonly Part[];
}

export function partsOf({ id, parts }: Backup): readonly Part[] {
  return parts ?? [{ id, from: "", files: 0, bytes: 0 }];
}

/** Those of the same cluster, newest first. */
export function olderBackups(backups: readonly Backup[], { id, cluster }: Backup): Backup[] {
  const index = backups.findIndex((one) => one.id === id);
  return backups
    .slice(0, Math.max(0, index))
    .filter((one) => one.cluster === cluster)
    .reverse();
}

export interface Choice {
  /** Oldest first. */
  readonly backups: readonly Backup[];
  /** The start of a backup's ID. */
  readonly from?: string | undefined;
  readonly ignoreSpace?: boolean | undefined;
}

/** Returns the requested backup, or else the one of an interrupted restore. */
export function namedBackup({ backups, from }: Choice, unfinished: string | undefined): Backup | undefined {
  return from === undefined ? backups.find(({ id }) => id === unfinished) : requestedBackup(backups, from);
}

export function requestedBackup(backups: readonly Backup[], from: string): Backup {
  const [backup, other] = backups.filter(({ id }) => from !== "" && id.startsWith(from));
  if (backup && !other) return backup;
  throw new Error(
    `${other ? "more than one" : "no"} backup has the ID ${JSON.stringify(from)}; see cluster-os backup list`,
  );
}

export function newestBackup({ backups }: Choice): Backup {
  const backup = backups.at(-1);
  if (!backup) throw new Error("the target holds no backup; check it with cluster-os backup status");
  return backup;
}

/** A new cluster may have backed up its empty self already, and a forgotten path must not roll a working cluster back. */
export function predecessorBackup(choice: Choice): Backup {
  const backup = choice.backups.findLast(({ isOwn }) => !isOwn) ?? newestBackup(choice);
  if (!backup.isOwn) return backup;
  throw new Error(
    "all backups are of this cluster; name the path to restore, or use --from ID to restore everything",
  );
}

/** An incomplete backup is still the default, because the last complete one can be months older. */
export function headingOf({ id, time, isComplete }: Backup, unfinished: string | undefined): string {
  const verb = id === unfinished ? "Resume the restore" : "Restore";
  const warning = isComplete === false ? ", which is incomplete (--from chooses another)" : "";
  return `${verb} from backup ${id.slice(0, 8)} of ${new Date(time).toISOString().slice(0, 16).replace("T", " ")} UTC${warning}:`;
}
