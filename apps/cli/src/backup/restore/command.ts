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
import { parseWords } from "../../arguments.ts";
import { CommandError, UsageError, type Context } from "../../command.ts";
import { Server } from "../../commands/kubeconfig/server.ts";
import { openProgress } from "../../output/progress.ts";

const OPTIONS = {
  to: { type: "string" },
  from: { type: "string" },
  "ignore-space": { type: "boolean" },
  yes: { type: "boolean" },
} as const;

/** `cluster-os backup restore`, on a server. */
export async function restore(args: readonly string[], context: Context): Promise<number> {
  const { values, positionals } = parseWords(args, OPTIONS, { names: ["PATH"], optional: 1 });
  const [path] = positionals;
  if (path === undefined && values.to !== undefined) throw new UsageError("--to needs the PATH to restore");
  for (const argument of [path, values.to]) if (argument !== undefined) sharedPathOf(argument);
  restartWithoutLinks();
  const server = await Server.find(context);
  await using repository = await openRepository(server);
  if (!existsSync(join(STORAGE_MOUNT_POINT, "system")))
    throw new CommandError("cannot restore: this server has not mounted the shared file system", {
      hint: `wait until \`${context.program} status\` shows that storage is available`,
    });
  const choice = { backups: await repository.list(), from: values.from, ignoreSpace: values["ignore-space"] };
  const session = sessionOf(server, (words, onLine) => repository.run(words, onLine), values.yes === true);
  try {
    await (path === undefined
      ? fillCluster(session, choice, context)
      : restorePath(session, choice, path, values.to));
  } finally {
    session.progress.end();
  }
  return 0;
}

/** On a node, replaces this process, so that neither it nor restic follows a link that another node puts among the downloads. */
function restartWithoutLinks(): void {
  const [[program], marker] = [WITHOUT_SHARED_LINKS, "CLUSTER_OS_WITHOUT_LINKS"];
  if (process.env[marker] !== undefined || process.getuid?.() !== 0 || !existsSync(program)) return;
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.(program, [...WITHOUT_SHARED_LINKS, ...command], { ...process.env, [marker]: "1" });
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
