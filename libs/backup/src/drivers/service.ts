import { existsSync } from "node:fs";
import { join } from "node:path";
import { IMAGE_STAGING_DIRECTORY, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { onShutdown } from "@cluster-os/std/drivers";
import type { LockOptions } from "./lock.ts";
import { BACKUP_LAYOUT, openRepository } from "./repository.ts";
import { runRestoreJob, type OpenedSession } from "./restore/job.ts";
import { runBackup, type RunMode, type Runner } from "./run.ts";
import { LIBEXEC, openSource } from "./source.ts";
import { exportState } from "./state/export.ts";
import type { Api } from "./store.ts";

/** The entry point of cluster-os-backup@.service. */
export function runBackupService(options: LockOptions, mode: RunMode | "restore"): Promise<void> {
  const stop = new AbortController();
  onShutdown(() => stop.abort(new Error("the backup was stopped")));
  if (mode === "restore")
    return runRestoreJob(options, (signal) => openSession(options.api, signal), stop.signal);
  const runner: Runner = {
    ...options,
    signal: stop.signal,
    exportState: (directory) =>
      options.api.call("export the cluster's state", (client) => exportState(client, directory)),
    takeSnapshot: openSource,
  };
  return runBackup(runner, mode);
}

/** Prepares a restore on this server. */
export async function openSession(api: Api, signal?: AbortSignal): Promise<OpenedSession> {
  if (!existsSync(join(STORAGE_MOUNT_POINT, "system")))
    throw new CommandError("cannot restore: this server has not mounted the shared file system", {
      hint: "wait until `cluster-os status` shows that storage is available",
    });
  await using draft = new AsyncDisposableStack();
  const { run, list } = draft.use(await openRepository(api, signal && { signal }));
  const backups = await list();
  const resources = draft.move();
  const session: OpenedSession["session"] = {
    restic: run,
    layout: BACKUP_LAYOUT,
    root: STORAGE_MOUNT_POINT,
    imageStaging: IMAGE_STAGING_DIRECTORY,
    libexec: LIBEXEC,
    call: (what, call) => api.call(what, call),
    retryMs: 3000,
  };
  return { session, backups, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}
