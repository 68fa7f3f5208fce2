import { randomUUID } from "node:crypto";
import { BACKUP_LOCK_MS, backupRecordFor, runningBackup, type BackupRecord } from "@cluster-os/api";
import type { Clock } from "@cluster-os/std";
import { BackupError } from "../errors.ts";
import { changeRecord, type Api } from "./store.ts";

const RENEW_MS = 5000;
/** restic has a minute to stop before another server may start. */
const GIVE_UP_MS = BACKUP_LOCK_MS - 60_000;

export interface LockOptions {
  readonly api: Api;
  readonly node: string;
  readonly clock: Pick<Clock, "wallTime">;
}

export interface RunLock extends AsyncDisposable {
  /** The record, with the results so far. */
  readonly record: BackupRecord;
  readonly lost: AbortSignal;
  /** Sets the progress that the next renewal publishes. */
  readonly report: (step: string) => void;
  /** Stores results, unless the lock was lost or the target has changed. */
  readonly save: (results: Partial<BackupRecord>) => Promise<void>;
}

/** Takes the cluster's one lock, if it is free and `isWanted` accepts the record. */
export async function takeLock(
  { api, node, clock }: LockOptions,
  target: string,
  isWanted: (record: BackupRecord | undefined) => boolean,
): Promise<RunLock | undefined> {
  const id = randomUUID();
  let step = "starting";
  const renewed = (live: BackupRecord): BackupRecord => ({
    ...live,
    running: { id, node, step, renewedAt: new Date(clock.wallTime()).toISOString() },
  });
  const taken = await changeRecord(api, (live) => {
    const isOurs = live?.running?.id === id || (!runningBackup(live, clock.wallTime()) && isWanted(live));
    return isOurs ? renewed(backupRecordFor(target, live, clock.wallTime())) : undefined;
  });
  if (!taken) return undefined;
  let record = taken;

  const lost = new AbortController();
  const giveUp = (why: string): void =>
    lost.abort(new BackupError("Failed", `the backup stopped, because ${why}`));
  const change = (
    apply: (live: BackupRecord) => BackupRecord | undefined,
  ): Promise<BackupRecord | undefined> =>
    changeRecord(api, (live) => (live?.running?.id === id ? apply(live) : undefined));
  const deadline = setTimeout(giveUp, GIVE_UP_MS, "the Kubernetes API did not respond").unref();
  const save = async (results: Partial<BackupRecord>): Promise<void> => {
    const stored = await change((live) =>
      live.target === target ? renewed({ ...live, ...results }) : undefined,
    );
    if (!stored) return giveUp("its lock expired or the target was changed");
    deadline.refresh();
    // A renewal that started earlier can end later, so it must not undo the results.
    record = { ...record, damage: stored.damage, restore: stored.restore, ...results };
  };
  let renewing: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    renewing ??= save({})
      .catch(() => undefined)
      .finally(() => (renewing = undefined));
  }, RENEW_MS);
  return {
    get record() {
      return record;
    },
    lost: lost.signal,
    report: (text) => void (step = text),
    save,
    async [Symbol.asyncDispose]() {
      clearInterval(timer);
      clearTimeout(deadline);
      // A lock that cannot be released expires.
      await change((live) => ({ ...live, running: undefined })).catch(() => undefined);
    },
  };
}
