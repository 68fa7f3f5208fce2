import { RUN_MODES, runBackupService } from "@cluster-os/backup";
import { UsageError, type Context } from "../command.ts";
import { Server } from "../commands/kubeconfig/server.ts";

/** The program of cluster-os-backup@.service. */
export async function runService([word]: readonly string[], context: Context): Promise<number> {
  const mode = RUN_MODES.find((one) => one === word);
  if (!mode) throw new UsageError(`to back up, use: ${context.program} backup now`);
  const server = await Server.find(context);
  const { name } = await (await server.host.api()).status();
  await runBackupService({ api: server, node: name, clock: context.clock }, mode);
  return 0;
}
