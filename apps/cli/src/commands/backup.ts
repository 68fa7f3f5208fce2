import { parseWords, splitAtDashes } from "../arguments.ts";
import { UsageError, type Command, type Context } from "../command.ts";
import { Server } from "./kubeconfig/server.ts";

/** They load when they are used, so that other commands start faster. */
const SUBCOMMANDS = new Map<
  string,
  () => Promise<(args: readonly string[], context: Context) => Promise<number>>
>([
  ["setup", async () => (await import("../backup/setup-command.ts")).setup],
  ["now", async () => (await import("../backup/subcommands.ts")).now],
  ["list", async () => (await import("../backup/subcommands.ts")).list],
  ["status", async () => (await import("../backup/subcommands.ts")).status],
  ["restore", async () => (await import("../backup/restore/command.ts")).restore],
  ["snapshot", async () => (await import("../backup/snapshot.ts")).snapshot],
  ["restic", async () => (await import("../backup/subcommands.ts")).restic],
  // Only cluster-os-backup@.service calls this.
  ["run", async () => (await import("../backup/service.ts")).runService],
]);

export const backup: Command = {
  name: "backup",
  usage:
    "setup | now | list | status | restore | snapshot | restic [TARGET | PATH] [--schedule TIME] [--password-file FILE] [--ssh-key FILE] [--host-key FINGERPRINT] [--access-key ID] [--region NAME] [--ca-file FILE] [--check] [--to PATH] [--from ID] [--ignore-space] [--list] [--remove NAME] [--yes] [-o json]",
  summary: "back up the cluster to a disk, SFTP or S3, and restore it",
  details: [
    "Run it as root on a server.",
    "",
    "setup [TARGET]           check a target, back up to it daily, and print the recovery password",
    "now                      back up now; the backup continues after Ctrl-C",
    "list                     list the backups on the target",
    "status                   show the last backup; exit code 1 if backups are off, failing or overdue",
    "restore PATH             get back a file or directory in /home, /shared or a volume",
    "restore                  fill a newly installed cluster; repeat it after an interruption",
    "snapshot                 take a snapshot of /home, /shared and the volumes; it needs no target",
    "restic -- ARGUMENTS      run restic on the target",
    "",
    "TARGET is one of:",
    "/dev/sdb                 a disk of this node, which may be a worker; it is formatted unless it is a backup disk",
    "disk                     a backup disk in any node",
    "sftp:USER@HOST:PATH      with a port: sftp://USER@HOST:PORT//PATH",
    "s3:https://HOST/BUCKET",
    "",
    "--schedule TIME          setup: the daily start in UTC, or with an offset as in 02:00-05:00; default: 02:00",
    "--password-file FILE     setup: read the recovery password from a file",
    "--ssh-key FILE           setup: a private key to use instead of the generated one",
    "--host-key FINGERPRINT   setup: require this host key (SHA256:...), and replace a pinned one",
    "--access-key ID          setup: the S3 key; its secret is read from a prompt or from standard input",
    "--region NAME            setup: the S3 region, if the provider needs it",
    "--ca-file FILE           setup: the CA of an S3 server with a private certificate",
    "--check                  now: also read and verify all data on the target",
    "--to PATH                restore: use this name",
    "--from ID                restore: the backup to use; default: the newest",
    "--ignore-space           restore: start although the files seem too large",
    "--list                   snapshot: list the snapshots instead",
    "--remove NAME            snapshot: remove one instead",
    "--yes                    erase the disk, or overwrite what the restore's plan lists, without asking",
    "-o, --output json        setup, now, list, status, snapshot: print JSON",
  ],
  async run([word = "", ...args], context) {
    const load = SUBCOMMANDS.get(word);
    if (!load) {
      const what = word === "" ? "a subcommand is missing" : `unknown subcommand "${word}"`;
      throw new UsageError(
        `${what}: expected ${[...SUBCOMMANDS.keys()].filter((name) => name !== "run").join(", ")}`,
      );
    }
    return context.lab.isPossible ? forward(word, args, context) : (await load())(args, context);
  },
};

/** Runs the command on a lab's server, because a checkout must not use the disks of the developer's computer. */
async function forward(word: string, args: readonly string[], context: Context): Promise<number> {
  // A misspelled option is a usage error, also without a running lab.
  const options = [...backup.usage.matchAll(/\[--([a-z-]+)( ?)/g)].map(
    ([, name = "", space]) => [name, { type: space ? "string" : "boolean" }] as const,
  );
  parseWords(
    splitAtDashes(args).before,
    { ...Object.fromEntries(options), output: { type: "string", short: "o" } },
    { names: ["TARGET"], optional: 1 },
  );
  return (await Server.find(context)).host.run(["cluster-os", "backup", word, ...args]);
}
