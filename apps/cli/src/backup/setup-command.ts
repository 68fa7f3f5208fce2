import { formatDisk, parseSettings, setUp, type BackupSecret, type SetupResult } from "@cluster-os/backup";
import { quantity } from "@cluster-os/std";
import { parseWords } from "../arguments.ts";
import { CommandError, UsageError, type Context } from "../command.ts";
import { readSecret } from "../commands/alerts/read-secret.ts";
import { Server } from "../commands/kubeconfig/server.ts";
import { printer } from "../output/printer.ts";
import { readText } from "./read-text.ts";
import { scheduleText } from "./views.ts";

const TEXT = { type: "string" } as const;
const OPTIONS = {
  schedule: TEXT,
  "password-file": TEXT,
  "ssh-key": TEXT,
  "host-key": TEXT,
  "access-key": TEXT,
  region: TEXT,
  "ca-file": TEXT,
  yes: { type: "boolean" },
  output: { type: "string", short: "o" },
} as const;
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

export async function setup(args: readonly string[], context: Context): Promise<number> {
  const { values, positionals } = parseWords(args, OPTIONS, { names: ["TARGET"], optional: 1 });
  const print = printer(values.output, context);
  const device = positionals.find((word) => word.startsWith("/dev/"));
  const target = device === undefined ? positionals[0] : "disk";
  parseSettings(target ?? "disk", values.schedule);
  for (const [option, kind] of Object.entries(KIND_OF_OPTION))
    if (option in values && target?.startsWith(kind) === false)
      throw new UsageError(`--${option} is only for ${kind} targets`);
  const note = (line: string): void => context.stderr.write(`${line}\n`);
  const prompt = async (what: string): Promise<string> => {
    if (process.stdin.readableEnded)
      throw new CommandError(`the ${what} is missing`, { hint: "--password-file FILE" });
    return (await readSecret(what, process.stdin, context.stderr)).trim();
  };
  const secret: Partial<Record<keyof BackupSecret, string>> = {};
  if (values["access-key"] !== undefined)
    Object.assign(secret, {
      accessKeyId: values["access-key"],
      secretAccessKey: await prompt("secret access key"),
      region: "",
      caCertificate: "",
    });
  if (values.region !== undefined) secret.region = values.region;
  for (const [option, key] of FILES) {
    const path = values[option];
    if (path !== undefined) secret[key] = await readText(path, context);
  }
  if (device !== undefined && !(await prepareDisk(device, values.yes === true, context))) {
    print(
      { target },
      `Backups are not set up yet. Run this on a server: ${context.program} backup setup disk`,
    );
    return 0;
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
    schedule: values.schedule,
    hostKey: values["host-key"],
    secret,
  });
  print({ ...result, backups: result.backups.length }, describeSetup(result, context.program));
  return 0;
}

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
