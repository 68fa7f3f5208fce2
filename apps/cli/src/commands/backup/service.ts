import { existsSync } from "node:fs";
import { WITHOUT_SHARED_LINKS } from "@cluster-os/api";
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
    const mode = [...RUN_MODES, "restore" as const].find((one) => one === word);
    if (!mode) throw new UsageError(`to back up, use: ${context.program} backup now`);
    if (mode === "restore") restartWithoutLinks();
    const server = await Server.find(context);
    const { name } = await (await server.host.api()).status();
    await runBackupService({ api: server, node: name, clock: context.clock }, mode);
  },
});

/** On a node, replaces this process, so that neither it nor restic follows a link that another node puts among the downloads. */
export function restartWithoutLinks(): void {
  const [[program], marker] = [WITHOUT_SHARED_LINKS, "CLUSTER_OS_WITHOUT_LINKS"];
  if (process.env[marker] !== undefined || process.getuid?.() !== 0 || !existsSync(program)) return;
  const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.(program, [...WITHOUT_SHARED_LINKS, ...argv], { ...process.env, [marker]: "1" });
}
