import { formatDisk, parseSettings, setUp, type BackupSecret, type SetupResult } from "@cluster-os/backup";
import { quantity, CommandError, UsageError } from "@cluster-os/std";
import type { Context } from "../../cluster/context.ts";
import { Server } from "../../cluster/server.ts";
import { command, OUTPUT, type Command } from "../../command-line/command.ts";
import { readSecret } from "../alerts/read-secret.ts";
import { readText } from "./read-text.ts";
import { scheduleText } from "./views.ts";

const KIND_OF_OPTION = {
  "ssh-key": "sftp",
  "host-key": "sftp",
  "access-key": "s3",
  region: "s3",
  "ca-file": "s3",
};
const FILES = [
  ["password-file", "password"],
  ["ssh-key", "sshKey"],
  ["ca-file", "caCertificate"],
] as const;

export const setup: Command = command({
  summary: "check a target, back up to it daily, and print the recovery password",
  details: [
    "TARGET is one of:",
    "  /dev/sdb             a disk of this node, which may be a worker;",
    "                       it is formatted unless it is a backup disk",
    "  disk                 a backup disk in any node",
    "  sftp:USER@HOST:PATH  with a port: sftp://USER@HOST:PORT//PATH",
    "  s3:https://HOST/BUCKET",
  ],
  args: "[TARGET]",
  flags: {
    "--schedule TIME": "the daily start in UTC, or with an offset as in 02:00-05:00 (default 02:00)",
    "--password-file FILE": "read the recovery password from a file",
    "--ssh-key FILE": "a private key to use instead of the generated one",
    "--host-key FINGERPRINT": "require this host key (SHA256:...), and replace a pinned one",
    "--access-key ID": "the S3 key; its secret is read from a prompt or from standard input",
    "--region NAME": "the S3 region, if the provider needs it",
    "--ca-file FILE": "the CA of an S3 server with a private certificate",
    "--yes": "erase the disk without asking",
    ...OUTPUT,
  },
  example: "sftp:backup@nas.example.org:cluster",
  async run({ args: [word], flags, print }, context) {
    const device = word?.startsWith("/dev/") ? word : undefined;
    const target = device === undefined ? word : "disk";
    parseSettings(target ?? "disk", flags.schedule);
    for (const [option, kind] of Object.entries(KIND_OF_OPTION))
      if (option in flags && target?.startsWith(kind) === false)
        throw new UsageError(`--${option} is only for ${kind} targets`);
    const note = (line: string): void => context.stderr.write(`${line}\n`);
    const prompt = async (what: string): Promise<string> => {
      if (context.stdin().readableEnded)
        throw new CommandError(`the ${what} is missing`, { hint: "--password-file FILE" });
      return (await readSecret(what, context.stdin(), context.stderr)).trim();
    };
    const secret: Partial<Record<keyof BackupSecret, string>> = {};
    if (flags["access-key"] !== undefined)
      Object.assign(secret, {
        accessKeyId: flags["access-key"],
        secretAccessKey: await prompt("secret access key"),
        region: "",
        caCertificate: "",
      });
    if (flags.region !== undefined) secret.region = flags.region;
    for (const [option, key] of FILES) {
      const path = flags[option];
      if (path !== undefined) secret[key] = await readText(path, context);
    }
    if (device !== undefined && !(await prepareDisk(device, flags.yes === true, context))) {
      print(
        { target },
        `Backups are not set up yet. Run this on a server: ${context.program} backup setup disk`,
      );
      return;
    }
    const session = {
      api: await Server.find(context),
      clock: context.clock,
      note,
      readPassword: () => prompt("recovery password"),
    };
    note("Checking the target");
    const result = await setUp(session, {
      target,
      schedule: flags.schedule,
      hostKey: flags["host-key"],
      secret,
    });
    print({ ...result, backups: result.backups.length }, describeSetup(result, context.program));
  },
});

/** Returns whether this node is a server, which can finish the setup. */
async function prepareDisk(
  device: string,
  isConfirmed: boolean,
  { localHost, confirm, stderr }: Context,
): Promise<boolean> {
  if (process.getuid?.() !== 0)
    throw new CommandError("only root may prepare a disk", { hint: "the same command with sudo" });
  const { role } = await (await localHost.api()).status();
  const isNew = await formatDisk(
    device,
    async (question) => isConfirmed || (await confirm?.(question)) === true,
  );
  stderr.write(isNew ? `Formatted ${device}\n` : `${device} is a backup disk, and keeps its contents\n`);
  return role === "server";
}

function describeSetup(
  { target, schedule, recoveryPassword, backups }: SetupResult,
  program: string,
): string {
  const others = backups.filter(({ isOwn }) => !isOwn).length;
  return [
    `Backups go to ${target}, ${scheduleText(schedule)}.`,
    `\n  Recovery password: ${recoveryPassword}\n`,
    "Keep it outside the cluster, for example on paper. Without it, nobody can read the backups.",
    others > 0
      ? `The target holds ${quantity(others, "backup")} of other clusters. To restore the newest: ${program} backup restore`
      : `To back up now: ${program} backup now`,
  ].join("\n");
}
