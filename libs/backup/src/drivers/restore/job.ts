/** A restore that a unit runs. The record holds its request and progress, so any server can show and continue it. */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isRestoreDue, type RestoreJob } from "@cluster-os/api";
import { describeError, quantity } from "@cluster-os/std";
import { BackupError, hasReason } from "../../errors.ts";
import type { Backup } from "../../restore/choose.ts";
import type { LockOptions } from "../lock.ts";
import { changeRecord } from "../store.ts";
import { runClusterRestore } from "./cluster.ts";
import { runPathRestore } from "./path.ts";
import { waitingForLocks, type Session } from "./session.ts";

/** Lists what the last restore left out. Relative to the root of the shared file system. */
export const RESTORE_REPORT = "system/restore/report";
const RENEW_MS = 3000;
/** After a power cut, storage or the target may not be back yet. */
const RESUME_ATTEMPTS = 12;
/** Outlasts a weekend. Later, the restore could replace files that nobody saw when the plan was confirmed. */
const RESUME_MS = 3 * 86_400_000;
const EXPIRED = {
  error: "the restore was interrupted over three days ago; repeat the command to continue it",
};

export interface OpenedSession extends AsyncDisposable {
  readonly session: Omit<Session, "progress" | "approve">;
  readonly backups: readonly Backup[];
}

export async function runRestoreJob(
  options: LockOptions,
  open: (signal: AbortSignal) => Promise<OpenedSession>,
  shutdown: AbortSignal,
): Promise<void> {
  const { api, node, clock } = options;
  const now = (): string => new Date(clock.wallTime()).toISOString();
  const claimed = await changeRecord(api, (live) => {
    if (!live?.restore || !isRestoreDue(live, node, clock.wallTime())) return undefined;
    const result = clock.wallTime() - Date.parse(live.restore.renewedAt) > RESUME_MS ? EXPIRED : undefined;
    return {
      ...live,
      restore: { ...live.restore, node, renewedAt: now(), runs: live.restore.runs + 1, result },
    };
  });
  if (!claimed?.restore || claimed.restore.result) return;
  let job: RestoreJob = claimed.restore;
  const cancel = new AbortController();
  const publish = async (): Promise<void> => {
    // An older release drops the field when it writes the record.
    const isStored = await changeRecord(api, (live) => {
      const { id, node: runner, result } = live?.restore ?? job;
      const isOurs = id === job.id && runner === node && (!live?.restore || !result);
      return live && isOurs ? { ...live, restore: { ...job, renewedAt: now() } } : undefined;
    });
    if (!isStored) cancel.abort(new Error("the restore was cancelled"));
  };
  let publishing: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    publishing ??= publish()
      .catch(() => undefined)
      .finally(() => (publishing = undefined));
  }, RENEW_MS);
  const progress: Session["progress"] = {
    step(line) {
      // Only restic gets the signal, and a cancelled restore must not go on to replace files.
      cancel.signal.throwIfAborted();
      const steps = [...job.steps, line.slice(0, 2000)].slice(-50);
      job = { ...job, steps, stepCount: job.stepCount + 1, failures: 0 };
    },
    statusLines: ([step = ""]) => void (job = { ...job, step }),
  };
  try {
    await using opened = await open(AbortSignal.any([shutdown, cancel.signal]));
    const session = { ...opened.session, progress, approve: () => Promise.resolve() };
    const waiting = { ...session, restic: waitingForLocks(session) };
    const result = await restore(options, waiting, opened.backups, job);
    job = { ...job, result };
  } catch (error) {
    if (shutdown.aborted) return;
    if (hasReason(error, "Damaged")) await recordDamage(options, error);
    job = { ...job, step: `will try again after: ${describeError(error)}`, failures: job.failures + 1 };
    if (job.runs === 1 || job.failures >= RESUME_ATTEMPTS)
      job = { ...job, result: { error: describeError(error) } };
  } finally {
    clearInterval(timer);
    await publishing;
    await publish();
  }
}

async function restore(
  options: LockOptions,
  session: Session,
  backups: readonly Backup[],
  { request }: RestoreJob,
): Promise<RestoreJob["result"]> {
  const { damaged, problems } = await (request.path === undefined ? runClusterRestore : runPathRestore)(
    session,
    backups,
    request,
  );
  const [report, lines] = [join(session.root, RESTORE_REPORT), [...damaged, ...problems]];
  await (lines.length > 0
    ? writeFile(report, `${lines.join("\n")}\n`, { flush: true })
    : rm(report, { force: true }));
  if (damaged.length > 0)
    await recordDamage(
      options,
      new BackupError("Damaged", `a restore could not read ${quantity(damaged.length, "path")}`),
    );
  return { damaged: damaged.length, problems: problems.length };
}

async function recordDamage(
  { api, node, clock }: LockOptions,
  { reason, message }: BackupError,
): Promise<void> {
  const damage = { at: new Date(clock.wallTime()).toISOString(), node, reason, message };
  await changeRecord(api, (live) => live && { ...live, damage });
}
