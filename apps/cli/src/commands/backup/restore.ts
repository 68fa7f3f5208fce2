import { openSession, restoreCluster, restorePath, sharedPathOf, type Session } from "@cluster-os/backup";
import { CommandError, UsageError } from "@cluster-os/std";
import { Server } from "../../cluster/server.ts";
import { command, type Command } from "../../command-line/command.ts";
import { openProgress } from "../../output/progress.ts";
import { cancelRestore, followRestore, startRestore, unfinishedRestore } from "./restore-job.ts";
import { restartWithoutLinks } from "./service.ts";

export const restore: Command = command({
  summary: "get back a file or directory, or fill a newly installed cluster",
  details: [
    "PATH is in /home, /shared or a volume. Without it, the whole cluster is restored.",
    "A restore continues after Ctrl-C, a logout or a power cut. Repeat the command to follow it again.",
  ],
  args: "[PATH]",
  flags: {
    "--to PATH": "restore PATH under this name",
    "--from ID": "the backup to use (default: the newest)",
    "--ignore-space": "start although the files seem too large",
    "--cancel": "stop the running restore instead",
    "--yes": "overwrite what the plan lists without asking",
  },
  example: "/home/ada/thesis --to /home/ada/thesis-restored",
  async run({ args: [path], flags }, context) {
    if (path === undefined && flags.to !== undefined) throw new UsageError("--to needs the PATH to restore");
    const [source, target] = [path, flags.to ?? path].map((one) =>
      one === undefined ? one : sharedPathOf(one),
    );
    restartWithoutLinks();
    const server = await Server.find(context);
    if (flags.cancel) return cancelRestore(server);
    const running = await unfinishedRestore(server, { path: source, to: target, from: flags.from });
    if (running) return followRestore(server, running);
    const { name } = await (await server.host.api()).status();
    await using opened = await openSession(server);
    const choice = { backups: opened.backups, from: flags.from, ignoreSpace: flags["ignore-space"] };
    const progress = openProgress(context.stdout, () => context.clock.now());
    const session: Session = {
      ...opened.session,
      progress,
      async approve(plan, overwrites) {
        progress.end();
        context.stdout.write(`${plan.join("\n")}\n`);
        if (!overwrites || flags.yes || (await context.confirm?.("Restore?"))) return;
        throw new CommandError("nothing was restored, because the plan was not confirmed", {
          hint: "the same command with --yes",
        });
      },
      handOver: async (request) => followRestore(server, await startRestore(server, name, request)),
    };
    try {
      await (path === undefined
        ? restoreCluster(session, choice)
        : restorePath(session, choice, path, flags.to));
    } finally {
      progress.end();
    }
  },
});
