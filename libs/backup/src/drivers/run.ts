/** One backup, from taking the lock to recording the result. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { isBackupDue } from "@cluster-os/api";
import { describeError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { OpenDisk } from "./connect.ts";
import { copySnapshot } from "./copy.ts";
import { BackupError, hasReason, NoRepositoryError } from "../errors.ts";
import { takeLock, type LockOptions, type RunLock } from "./lock.ts";
import { maintain } from "./maintain.ts";
import { BACKUP_LAYOUT, openTarget, type Repository } from "./repository.ts";
import type { Source } from "./source.ts";
import { STATE_FILE } from "../state/format.ts";
import { readStored, requireSettings } from "./store.ts";

/** "due" does nothing unless a backup is due. The others wait for a running one, and "check" also verifies all data. */
export const RUN_MODES = ["due", "now", "check"] as const;
export type RunMode = (typeof RUN_MODES)[number];

export interface Runner extends LockOptions {
  readonly exportState: (directory: string) => Promise<{ readonly warnings: string[] }>;
  readonly takeSnapshot: () => Promise<Source>;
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
    await backUpAndMaintain(runner, repository, lock, mode);
    return true;
  } catch (cause) {
    const error = cause instanceof BackupError ? cause : new BackupError("Failed", describeError(cause));
    // A shutdown is no failure: the backup is still due.
    if (!runner.signal.aborted) await recordFailure(runner, lock, error);
    throw error;
  }
}

async function prepare({ run }: Repository, { record, save }: RunLock): Promise<void> {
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
    // Frees the data that no backup uses, which includes this attempt's.
    if (hasReason(error, "TargetFull") && !lock.record.damage)
      await repository.run(["prune", "--max-repack-size=0"]).catch(() => undefined);
    throw error;
  });
  await cleanUp().catch((error: unknown) => {
    if (mode === "check" || !hasReason(error, "Locked")) throw error;
    return lock.save({
      warnings: [...warnings, "the repository was in use, so the next backup will remove expired ones"],
    });
  });
}

async function backUp(
  { exportState, takeSnapshot, clock, node }: Runner,
  repository: Repository,
  { record, report, save }: RunLock,
  at: string,
): Promise<string[]> {
  try {
    report("exporting the cluster's state");
    const state = await exportState(BACKUP_LAYOUT.state);
    report("taking a snapshot");
    await using source = await takeSnapshot();
    const warnings = [...state.warnings, ...source.warnings];
    report("copying");
    const copied = await copySnapshot(repository, source, record.lastSuccess?.bytes, report);
    const seconds = (clock.wallTime() - Date.parse(at)) / 1000;
    await save({ lastSuccess: { ...copied, at, node, seconds }, failures: [], warnings });
    return warnings;
  } finally {
    // It holds Secrets. The images stay, so that restic sees them as unchanged.
    await rm(join(BACKUP_LAYOUT.state, STATE_FILE), { force: true });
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
