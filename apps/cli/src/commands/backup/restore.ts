import { existsSync } from "node:fs";
import { join } from "node:path";
import { IMAGE_STAGING_DIRECTORY, STORAGE_MOUNT_POINT, WITHOUT_SHARED_LINKS } from "@cluster-os/api";
import {
  BACKUP_LAYOUT,
  openRepository,
  restoreCluster,
  restorePath,
  sharedPathOf,
  type Choice,
  type Session,
} from "@cluster-os/backup";
import { CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { Server } from "../../cluster/server.ts";
import { command, type Command } from "../../command-line/command.ts";
import { openProgress } from "../../output/progress.ts";

export const restore: Command = command({
  summary: "get back a file or directory, or fill a newly installed cluster",
  details: [
    "PATH is in /home, /shared or a volume. Without it, the whole cluster is restored; repeat the command after an interruption.",
  ],
  args: "[PATH]",
  flags: {
    "--to PATH": "restore PATH under this name",
    "--from ID": "the backup to use (default: the newest)",
    "--ignore-space": "start although the files seem too large",
    "--yes": "overwrite what the plan lists without asking",
  },
  example: "/home/ada/thesis --to /home/ada/thesis-restored",
  async run({ args: [path], flags }, context) {
    if (path === undefined && flags.to !== undefined) throw new UsageError("--to needs the PATH to restore");
    for (const argument of [path, flags.to]) if (argument !== undefined) sharedPathOf(argument);
    restartWithoutLinks();
    const server = await Server.find(context);
    await using repository = await openRepository(server);
    if (!existsSync(join(STORAGE_MOUNT_POINT, "system")))
      throw new CommandError("cannot restore: this server has not mounted the shared file system", {
        hint: `wait until \`${context.program} status\` shows that storage is available`,
      });
    const choice = { backups: await repository.list(), from: flags.from, ignoreSpace: flags["ignore-space"] };
    const session = sessionOf(server, (words, onLine) => repository.run(words, onLine), flags.yes === true);
    try {
      await (path === undefined
        ? fillCluster(session, choice, context)
        : restorePath(session, choice, path, flags.to));
    } finally {
      session.progress.end();
    }
  },
});

/** On a node, replaces this process, so that neither it nor restic follows a link that another node puts among the downloads. */
function restartWithoutLinks(): void {
  const [[program], marker] = [WITHOUT_SHARED_LINKS, "CLUSTER_OS_WITHOUT_LINKS"];
  if (process.env[marker] !== undefined || process.getuid?.() !== 0 || !existsSync(program)) return;
  const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.(program, [...WITHOUT_SHARED_LINKS, ...argv], { ...process.env, [marker]: "1" });
}

function sessionOf(server: Server, restic: Session["restic"], isConfirmed: boolean): Session {
  const { stdout, clock, confirm } = server.context;
  const progress = openProgress(stdout, () => clock.now());
  return {
    restic,
    layout: BACKUP_LAYOUT,
    root: STORAGE_MOUNT_POINT,
    imageStaging: IMAGE_STAGING_DIRECTORY,
    libexec: "/usr/lib/cluster-os/libexec",
    call: (what, call) => server.call(what, call),
    retryMs: 3000,
    progress,
    async approve(plan, overwrites) {
      progress.end();
      stdout.write(`${plan.join("\n")}\n`);
      if (!overwrites || isConfirmed || (await confirm?.("Restore?"))) return;
      throw new CommandError("nothing was restored, because the plan was not confirmed", {
        hint: "the same command with --yes",
      });
    },
  };
}

async function fillCluster(session: Session, choice: Choice, { stdout, program }: Context): Promise<void> {
  const problems = await restoreCluster(session, choice);
  session.progress.end();
  if (problems.length > 0)
    throw new CommandError(["everything was restored, with these exceptions:", ...problems].join("\n  "), {
      hint: "correct the causes and repeat the command; it does not restore the files again",
    });
  stdout.write(
    `The cluster is restored. Accounts, images and environments are reaching the nodes; see \`${program} status\`.\n` +
      `Users of Kubernetes need a new \`${program} kubeconfig\`.\n`,
  );
}
