import { backupRecordFor, NO_BACKUPS, runningBackup } from "@cluster-os/api";
import { openRepository, readRecord, readStored, requireSettings, takeSshErrors } from "@cluster-os/backup";
import { CommandError, UsageError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { execa } from "execa";
import type { Context } from "../../cluster/context.ts";
import { Server } from "../../cluster/server.ts";
import { command, OUTPUT, type Command } from "../../command-line/command.ts";
import { openLog } from "./log.ts";
import { renderBackups, renderBackupStatus, statusOf, type BackupStatus } from "./views.ts";

const FOLLOW_MS = 3000;

export const list: Command = command({
  summary: "list the backups on the target",
  flags: OUTPUT,
  async run({ print }, context) {
    await using repository = await openRepository(await Server.find(context));
    const backups = await repository.list();
    print(backups, renderBackups(backups));
  },
});

export const status: Command = command({
  summary: "show the last backup; exit code 1 if backups are off, failing or overdue",
  flags: OUTPUT,
  async run({ print }, context) {
    const server = await Server.find(context);
    const { settings } = await readStored(server);
    const nowMs = context.clock.wallTime();
    const result =
      settings &&
      statusOf(settings, backupRecordFor(settings.target, await readRecord(server), nowMs), nowMs);
    print(result ?? {}, result ? renderBackupStatus(result) : `Backups: ${NO_BACKUPS}`);
    return result?.problems.length === 0 && !result.isOverdue ? 0 : 1;
  },
});

/** The backup runs in a systemd unit, so it continues if this command exits. */
export const now: Command = command({
  summary: "back up now; the backup continues after Ctrl-C",
  flags: { "--check": "also read and verify all data on the target", ...OUTPUT },
  async run({ flags, print }, context) {
    const result = await runUnit(flags.check ? "check" : "now", context);
    print(result, renderBackupStatus(result));
  },
});

export const repair: Command = command({
  summary: "remove damage from the target, and back up again what was damaged",
  details: ["It reads all data on the target. Older backups lose the damaged files that have changed since."],
  flags: OUTPUT,
  async run({ print }, context) {
    const result = await runUnit("repair", context);
    print(result, renderBackupStatus(result));
  },
});

async function runUnit(instance: string, context: Context): Promise<BackupStatus> {
  const server = await Server.find(context);
  const settings = requireSettings(await readStored(server));
  const unit = `cluster-os-backup@${instance}.service`;
  const startedAt = context.clock.wallTime();
  context.stderr.write(
    `${instance === "repair" ? "Repairing" : "Backing up"}. It continues if you press Ctrl-C or log out\n`,
  );
  const ended = new AbortController();
  const [{ exitCode }] = await Promise.all([
    server.host.capture(["systemctl", "start", unit]).finally(() => ended.abort()),
    follow(server, ended.signal),
  ]);
  const nowMs = context.clock.wallTime();
  const result = statusOf(settings, backupRecordFor(settings.target, await readRecord(server), nowMs), nowMs);
  const problem = result.problems.find(({ at }) => exitCode === 0 || Date.parse(at) >= startedAt);
  if (problem) throw new CommandError(problem.message);
  if (exitCode !== 0) throw new CommandError("the backup did not finish", { log: `journalctl -u ${unit}` });
  return result;
}

async function follow(server: Server, ended: AbortSignal): Promise<void> {
  const { stderr, clock } = server.context;
  const log = openLog(stderr, clock);
  while (
    await delay(FOLLOW_MS, ended).then(
      () => true,
      () => false,
    )
  ) {
    const running = runningBackup(await readRecord(server).catch(() => undefined), clock.wallTime());
    if (running) log.status(`${running.node}, ${running.step}`);
  }
  log.end();
}

export const restic: Command = command({
  summary: "run restic on the target",
  args: "-- ARGUMENTS...",
  example: "-- snapshots",
  async run({ rest }, context) {
    if (!rest) throw new UsageError("put restic's arguments after --");
    await using repository = await openRepository(await Server.find(context));
    const { env, args: options } = repository.connection;
    const { exitCode } = await execa("restic", [...options, ...rest], {
      env,
      extendEnv: false,
      stdio: "inherit",
      reject: false,
    });
    context.stderr.write(await takeSshErrors(repository.connection));
    return exitCode ?? 1;
  },
});
