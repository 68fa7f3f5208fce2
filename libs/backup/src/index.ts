/** Backs up a cluster with restic, and restores it. */
export { formatDisk } from "./drivers/format-disk.ts";
export { BACKUP_LAYOUT, openRepository } from "./drivers/repository.ts";
export { takeSshErrors } from "./drivers/restic.ts";
export { restoreCluster } from "./drivers/restore/cluster.ts";
export { RESTORE_REPORT } from "./drivers/restore/job.ts";
export { restorePath, sharedPathOf } from "./drivers/restore/path.ts";
export type { Session } from "./drivers/restore/session.ts";
export { RUN_MODES } from "./drivers/run.ts";
export { openSession, runBackupService } from "./drivers/service.ts";
export { parseSettings, setUp, type SetupResult } from "./drivers/setup.ts";
export {
  installedSnapshotProgram,
  takeBackupSnapshot,
  takeSnapshot,
  type SnapshotProgram,
} from "./drivers/snapshot.ts";
export { changeRecord, readRecord, readStored, requireSettings, type BackupSecret } from "./drivers/store.ts";
export type { ListedBackup } from "./parts.ts";
export type { Choice } from "./restore/choose.ts";
