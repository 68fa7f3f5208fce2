/** One backup, from taking the lock to recording the result. */
import { rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import { imageSizeText, isBackupDue } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { CACHE, type OpenDisk } from "./connect.ts";
import { copySnapshot } from "./copy.ts";
import { BackupError, FREE_SYSTEM_DISK, hasReason, NoRepositoryError } from "../errors.ts";
import { takeLock, type LockOptions, type RunLock } from "./lock.ts";
import { maintain, removeUnusedParts } from "./maintain.ts";
import { removeCorruptSnapshots, removeDamagedData, removeLostFiles } from "./repair.ts";
import { BACKUP_LAYOUT, openTarget, type Repository } from "./repository.ts";
import type { Source } from "./source.ts";
import { STATE_FILE } from "../state/format.ts";
import { readStored, requireSettings } from "./store.ts";

/** "due" does nothing unless a backup is due. The others wait for a running one, "check" also verifies all data, and "repair" removes damage. */
export const RUN_MODES = ["due", "now", "check", "repair"] as const;
export type RunMode = (typeof RUN_MODES)[number];

/** For the packs that restic assembles on the system disk. */
const MIN_FREE_BYTES = 256 * 2 ** 20;

export interface Runner extends LockOptions {
  readonly exportState: (directory: string) => Promise<{ readonly warnings: string[] }>;
  /** Returns the snapshot of that name instead, if it still exists. */
  readonly takeSnapshot: (unfinished: string | undefined) => Promise<Source>;
  readonly openDisk?: OpenDisk;
  readonly signal: AbortSignal;
}

export async function runBackup(runner: Runner, mode: RunMode): Promise<void> {
  while (!(await attempt(runner, mode)) && mode !== "due") await delay(5000, runner.signal);
}

async function attempt(runner: Runner, mode: RunMode): Promise<boolean> {
  const { api, node, clock, openDisk } = runner;
  const stored = await readStored(api);
  const settings = requireSettings(stored);
  await using lock = await takeLock(
    runner,
    settings.target,
    (record) => mode !== "due" || isBackupDue(settings, record, node, clock.wallTime()),
  );
  if (!lock) return false;
  try {
    lock.report("opening the target");
    const signal = AbortSignal.any([runner.signal, lock.lost]);
    await using repository = await openTarget({ ...stored, target: settings.target }, { openDisk, signal });
    await prepare(repository, lock);
    const running = { ...runner, signal };
    await (mode === "repair"
      ? repair(running, repository, lock)
      : backUpAndMaintain(running, repository, lock, mode));
    return true;
  } catch (cause) {
    const error = cause instanceof BackupError ? cause : new BackupError("Failed", describeError(cause));
    // A shutdown is no failure: the backup is still due.
    if (!runner.signal.aborted) await recordFailure(runner, lock, error);
    throw error;
  }
}

async function prepare({ run }: Repository, { record, save }: RunLock): Promise<void> {
  const { bavail, bsize } = await statfs(CACHE);
  if (bavail * bsize < MIN_FREE_BYTES)
    throw new BackupError(
      "Failed",
      `this server's system disk has only ${imageSizeText(bavail * bsize)} free`,
      FREE_SYSTEM_DISK,
    );
  // It removes only the locks whose process has exited, or that were not renewed for 30 minutes.
  await run(["unlock"], undefined, { isProbe: true }).catch((error: unknown) => {
    if (record.hasRepository || !(error instanceof NoRepositoryError)) throw error;
    return run(["init"], undefined, { isProbe: true });
  });
  if (!record.hasRepository) await save({ hasRepository: true });
}

async function backUpAndMaintain(
  runner: Runner,
  repository: Repository,
  lock: RunLock,
  mode: RunMode,
): Promise<void> {
  const at = new Date(runner.clock.wallTime()).toISOString();
  const cleanUp = (): Promise<void> => maintain(repository, lock, at, mode === "check");
  const warnings = await backUp(runner, repository, lock, at).catch(async (error: unknown) => {
    if (hasReason(error, "Incomplete")) await cleanUp();
    // Frees the data that no backup uses, which includes the interrupted part's. Finished parts stay.
    if (hasReason(error, "TargetFull") && !lock.record.damage)
      await removeUnusedParts(repository, lock)
        .then(() => repository.run(["prune", "--max-repack-size=0"]))
        .catch(() => undefined);
    throw error;
  });
  await cleanUp().catch((error: unknown) => {
    if (mode === "check" || !hasReason(error, "Locked")) throw error;
    return lock.save({
      warnings: [...warnings, "the repository was in use, so the next backup will remove expired ones"],
    });
  });
}

/** The backup between the two steps heals every older one in which the damaged files are unchanged. */
async function repair(runner: Runner, repository: Repository, lock: RunLock): Promise<void> {
  const now = (): string => new Date(runner.clock.wallTime()).toISOString();
  const deleted = await removeCorruptSnapshots(repository);
  await removeDamagedData(repository, lock);
  // Its parts may have lost data, and are not read again if it continues.
  const { unfinished } = lock.record;
  await lock.save({ unfinished: unfinished && { ...unfinished, snapshot: undefined } });
  // restic also calls a backup incomplete if its parent has lost a directory.
  const warnings = await backUp(runner, repository, lock, now()).catch((error: unknown) => {
    if (!hasReason(error, "Incomplete")) throw error;
  });
  const losses = await removeLostFiles(repository, lock, runner.node);
  await lock.save({ damage: undefined });
  await lock.save({
    warnings: [...(warnings ?? (await backUp(runner, repository, lock, now()))), ...deleted, ...losses],
  });
}

async function backUp(runner: Runner, repository: Repository, lock: RunLock, now: string): Promise<string[]> {
  const { clock, node, signal } = runner;
  lock.report("taking a snapshot");
  const source = await runner.takeSnapshot(lock.record.unfinished?.snapshot);
  const warnings = [...source.warnings, ...(repository.connection.warnings ?? [])];
  const exportState = async (): Promise<void> => {
    lock.report("exporting the cluster's state");
    warnings.push(...(await runner.exportState(BACKUP_LAYOUT.state)).warnings);
  };
  try {
    const copied = await copySnapshot({ repository, source, lock, exportState, signal }, now);
    const seconds = (clock.wallTime() - Date.parse(copied.at)) / 1000;
    await lock.save({ lastSuccess: { ...copied, node, seconds }, failures: [], warnings });
    return warnings;
  } finally {
    // It holds Secrets. The images stay, so that restic sees them as unchanged.
    await rm(join(BACKUP_LAYOUT.state, STATE_FILE), { force: true });
    // The next run continues with the same snapshot, so that all parts show one moment.
    if (lock.record.unfinished?.snapshot !== source.name) await source[Symbol.asyncDispose]();
  }
}

function recordFailure(
  { node, clock }: Runner,
  { record, save }: RunLock,
  { reason, message }: BackupError,
): Promise<void> {
  const problem = { at: new Date(clock.wallTime()).toISOString(), node, reason, message };
  const failures = [...record.failures.filter((one) => one.node !== node), problem];
  return save({ failures, ...(reason === "Damaged" && { damage: problem }) });
}
