import { onShutdown } from "@cluster-os/std/drivers";
import { UsageError, type Context } from "../command.ts";
import { Server } from "../commands/kubeconfig/server.ts";
import { RUN_MODES, runBackup, type Runner } from "./run.ts";
import { openSource } from "./source.ts";
import { exportState } from "./state/export.ts";

/** The program of cluster-os-backup@.service. */
export async function runService([word]: readonly string[], context: Context): Promise<number> {
  const mode = RUN_MODES.find((one) => one === word);
  if (!mode) throw new UsageError(`to back up, use: ${context.program} backup now`);
  const server = await Server.find(context);
  const { name } = await (await server.host.api()).status();
  const stop = new AbortController();
  onShutdown(() => stop.abort(new Error("the backup was stopped")));
  const runner: Runner = {
    api: server,
    node: name,
    clock: context.clock,
    signal: stop.signal,
    exportState: (directory) =>
      server.call("export the cluster's state", (client) => exportState(client, directory)),
    takeSnapshot: openSource,
  };
  await runBackup(runner, mode);
  return 0;
}
