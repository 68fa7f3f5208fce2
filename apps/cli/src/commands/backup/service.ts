import { RUN_MODES, runBackupService } from "@cluster-os/backup";
import { UsageError } from "@cluster-os/std";
import { Server } from "../../cluster/server.ts";
import { command, type Command } from "../../command-line/command.ts";

/** The program of cluster-os-backup@.service. */
export const runService: Command = command({
  summary: "run the backup service",
  args: "MODE",
  example: "now",
  isHidden: true,
  async run({ args: [word] }, context) {
    const mode = RUN_MODES.find((one) => one === word);
    if (!mode) throw new UsageError(`to back up, use: ${context.program} backup now`);
    const server = await Server.find(context);
    const { name } = await (await server.host.api()).status();
    await runBackupService({ api: server, node: name, clock: context.clock }, mode);
  },
});
