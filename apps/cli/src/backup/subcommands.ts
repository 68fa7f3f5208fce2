import { backupRecordFor, NO_BACKUPS, runningBackup } from "@cluster-os/api";
import { openRepository, readRecord, readStored, requireSettings, takeSshErrors } from "@cluster-os/backup";
import { delay } from "@cluster-os/std/drivers";
import { execa } from "execa";
import { parseWords } from "../arguments.ts";
import { CommandError, UsageError, type Context } from "../command.ts";
import { Server } from "../commands/kubeconfig/server.ts";
import { printer } from "../output/printer.ts";
import { openProgress } from "../output/progress.ts";
import { renderBackups, renderBackupStatus, statusOf } from "./views.ts";

const OUTPUT = { output: { type: "string", short: "o" } } as const;
const FOLLOW_MS = 3000;
/** How often a step's progress is repeated where lines cannot be rewritten. */
const LOG_MS = 60_000;

export async function list(args: readonly string[], context: Context): Promise<number> {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  await using repository = await openRepository(await Server.find(context));
  const backups = await repository.list();
  print(backups, renderBackups(backups));
  return 0;
}

export async function status(args: readonly string[], context: Context): Promise<number> {
  const print = printer(parseWords(args, OUTPUT).values.output, context);
  const server = await Server.find(context);
  const { settings } = await readStored(server);
  const nowMs = context.clock.wallTime();
  const result =
    settings && statusOf(settings, backupRecordFor(settings.target, await readRecord(server), nowMs), nowMs);
  print(result ?? {}, result ? renderBackupStatus(result) : `Backups: ${NO_BACKUPS}`);
  return result?.problems.length === 0 && !result.isOverdue ? 0 : 1;
}

/** The backup runs in a systemd unit, so it continues if this command exits. */
export async function now(args: readonly string[], context: Context): Promise<number> {
  const { values } = parseWords(args, { ...OUTPUT, check: { type: "boolean" } });
  const print = printer(values.output, context);
  const server = await Server.find(context);
  const settings = requireSettings(await readStored(server));
  const unit = `cluster-os-backup@${values.check ? "check" : "now"}.service`;
  const startedAt = context.clock.wallTime();
  context.stderr.write("Backing up. It continues if you press Ctrl-C or log out\n");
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
  print(result, renderBackupStatus(result));
  return 0;
}

async function follow(server: Server, ended: AbortSignal): Promise<void> {
  const { stderr, clock } = server.context;
  const progress = openProgress(stderr, () => clock.now());
  let logged = { phase: "", at: 0 };
  while (
    await delay(FOLLOW_MS, ended).then(
      () => true,
      () => false,
    )
  ) {
    const running = runningBackup(await readRecord(server).catch(() => undefined), clock.wallTime());
    if (!running) continue;
    const [phase = ""] = running.step.split(":");
    const line = `${running.node}: ${running.step}`;
    progress.statusLines([line]);
    if (stderr.isTerminal || (phase === logged.phase && clock.now() - logged.at < LOG_MS)) continue;
    progress.step(line);
    logged = { phase, at: clock.now() };
  }
  progress.end();
}

export async function restic([dashes, ...args]: readonly string[], context: Context): Promise<number> {
  if (dashes !== "--") throw new UsageError("put restic's arguments after --");
  await using repository = await openRepository(await Server.find(context));
  const { env, args: options } = repository.connection;
  const { exitCode } = await execa("restic", [...options, ...args], {
    env,
    extendEnv: false,
    stdio: "inherit",
    reject: false,
  });
  context.stderr.write(await takeSshErrors(repository.connection));
  return exitCode ?? 1;
}
