import { onShutdown } from "@cluster-os/std/drivers";
import type { LockOptions } from "./lock.ts";
import { runBackup, type RunMode, type Runner } from "./run.ts";
import { openSource } from "./source.ts";
import { exportState } from "./state/export.ts";

/** The entry point of cluster-os-backup@.service. */
export function runBackupService(options: LockOptions, mode: RunMode): Promise<void> {
  const stop = new AbortController();
  onShutdown(() => stop.abort(new Error("the backup was stopped")));
  const runner: Runner = {
    ...options,
    signal: stop.signal,
    exportState: (directory) =>
      options.api.call("export the cluster's state", (client) => exportState(client, directory)),
    takeSnapshot: openSource,
  };
  return runBackup(runner, mode);
}
