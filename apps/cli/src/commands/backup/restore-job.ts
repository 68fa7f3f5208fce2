/** Starts, follows and cancels the restore that cluster-os-backup@restore.service runs. */
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { backupRecordFor, STORAGE_MOUNT_POINT, type RestoreJob, type RestoreRequest } from "@cluster-os/api";
import { changeRecord, readRecord, readStored, requireSettings, RESTORE_REPORT } from "@cluster-os/backup";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import type { Server } from "../../cluster/server.ts";
import { openLog } from "./log.ts";

const UNIT = "cluster-os-backup@restore.service";
const BUSY = new CommandError("another restore has not finished", {
  hint: "cluster-os backup status, or cluster-os backup restore --cancel",
});

/** Returns the unfinished restore if it is the requested one, and throws if it is another. */
export async function unfinishedRestore(
  server: Server,
  { path, to, from = "" }: Record<"path" | "to" | "from", string | undefined>,
): Promise<RestoreJob | undefined> {
  const job = (await readRecord(server))?.restore;
  if (!job || job.result) return undefined;
  if (job.request.path !== path || job.request.to !== to || !job.request.backup.startsWith(from)) throw BUSY;
  server.context.stdout.write(`Resume the restore from backup ${job.request.backup.slice(0, 8)}:\n`);
  return job;
}

export async function startRestore(
  server: Server,
  node: string,
  request: RestoreRequest,
): Promise<RestoreJob> {
  const { target } = requireSettings(await readStored(server));
  const nowMs = server.context.clock.wallTime();
  const progress = { runs: 0, failures: 0, step: "starting", steps: [], stepCount: 0 };
  const restore = { id: randomUUID(), request, node, renewedAt: new Date(nowMs).toISOString(), ...progress };
  const stored = await changeRecord(server, (live) =>
    live?.restore && !live.restore.result && live.restore.id !== restore.id
      ? undefined
      : { ...backupRecordFor(target, live, nowMs), restore },
  );
  if (!stored) throw BUSY;
  return restore;
}

export async function cancelRestore(server: Server): Promise<void> {
  const result = { error: "the restore was cancelled" };
  const stored = await changeRecord(server, (live) =>
    live?.restore && !live.restore.result ? { ...live, restore: { ...live.restore, result } } : undefined,
  );
  if (!stored) throw new CommandError("no restore is running");
  server.context.stdout.write(
    "Cancelled. Files that are already in place stay, and the same restore reuses the downloads.\n",
  );
}

export async function followRestore(server: Server, started: RestoreJob): Promise<void> {
  const { stdout, stderr, clock, program } = server.context;
  stderr.write("The restore continues if you press Ctrl-C or log out\n");
  const log = openLog(stdout, clock);
  let job = started;
  for (let round = 0; !job.result; round++) {
    // The unit exits at once if another server runs the restore.
    if (round % 15 === 0) await server.host.capture(["systemctl", "start", "--no-block", UNIT]);
    await delay(2000);
    const live = (await readRecord(server).catch(() => undefined))?.restore ?? job;
    if (live.id !== job.id) throw new CommandError("the restore has ended, and another has started");
    if (live.stepCount > job.stepCount)
      for (const step of live.steps.slice(job.stepCount - live.stepCount)) log.step(step);
    job = live;
    if (!job.result && job.step !== "") log.status(`${job.node}, ${job.step}`);
  }
  log.end();
  const { error, damaged = 0, problems = 0 } = job.result;
  if (error !== undefined) throw new CommandError(error);
  if (damaged + problems > 0) {
    const report = join(STORAGE_MOUNT_POINT, RESTORE_REPORT);
    const lines = (await readFile(report, "utf8")).trimEnd().split("\n");
    const hints = [
      ...(damaged > 0
        ? [`${program} backup restore PATH --from ID for each file, then ${program} backup repair`]
        : []),
      ...(problems > 0
        ? ["correct the causes and repeat the command; it does not restore the files again"]
        : []),
    ];
    throw new CommandError(["everything was restored, with these exceptions:", ...lines].join("\n  "), {
      log: report,
      hint: hints.join("; "),
    });
  }
  if (job.request.path === undefined)
    stdout.write(
      `The cluster is restored. Accounts, images and environments are reaching the nodes; see \`${program} status\`.\n` +
        `Users of Kubernetes need a new \`${program} kubeconfig\`.\n`,
    );
}
