/** The one-time switch of a node from local homes to the shared /home. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describeError, type Timeouts } from "@cluster-os/std";
import { writeFileAtomic } from "@cluster-os/std/drivers";
import { ProgramError, run } from "../directories/run.ts";
import { cover, uncover } from "./binds.ts";
import { type Account, findFilesToCopy, foreignSetup, readActivity, readManagedAccounts } from "./local.ts";
import { readMounts } from "./mount-table.ts";
import type { HomePaths } from "./paths.ts";

/** Why the switch has not happened, and when to try again. */
export interface Obstacle {
  readonly message: string;
  readonly retryMs: number;
}

export interface SwitchOptions {
  readonly paths: HomePaths;
  readonly nodeName: string;
  readonly timeouts: Timeouts;
  readonly signal: AbortSignal;
  /** Called before each directory is copied. */
  readonly onCopy: (path: string) => void;
}

const BUSY_RETRY_MS = 5000;
const FAILED_RETRY_MS = 5 * 60_000;
const COPY_TIMEOUT_MS = 7 * 24 * 3_600_000;
const EXIT_NO_SPACE = 28;
const EXIT_LOCKED = 75;
const OTHER_NODE: Obstacle = { message: "another node is copying its local homes", retryMs: BUSY_RETRY_MS };

/**
 * Copies the local homes and writes the marker. On success /home and /shared are left covered and jobs are left held,
 * for the caller to bind and release. Otherwise the node is left on its local homes.
 */
export async function switchToShared(options: SwitchOptions): Promise<Obstacle | undefined> {
  const { paths, timeouts, signal } = options;
  const foreign = await foreignSetup(await readMounts(), paths);
  if (foreign !== undefined) return { message: foreign, retryMs: BUSY_RETRY_MS };
  // The last directory of the layout.
  const layout = await run("test", ["-d", join(paths.root, "system/drafts")], {
    timeouts,
    signal,
    allowedCodes: [1],
  });
  if (layout.exitCode !== 0) return { message: "the shared directories do not exist yet", retryMs: 0 };

  const before = await inspect(options, paths.prefix || "/");
  if (before.obstacle !== undefined) return before.obstacle;
  if (before.toCopy.length > 0 && !(await runLocked(options, ["true"], timeouts.ms(30_000))))
    return OTHER_NODE;

  let isSwitched = false;
  try {
    await writeFileAtomic(paths.holdJobs, "", { mode: 0o644 });
    // Checked before covering, so that a job that has just started keeps its home.
    const started = await activityObstacle(before.accounts, before.toCopy.length > 0);
    if (started !== undefined) return started;
    // A process that starts from now on cannot reach the local homes, so the second inspection is final.
    await cover(paths, timeouts);
    const { accounts, toCopy, obstacle } = await inspect(options, paths.originals, false);
    const failure = obstacle ?? (await copyAll(options, toCopy));
    if (failure !== undefined) return failure;
    await writeFileAtomic(paths.marker, accounts.map(({ name }) => `${name}\n`).join(""), { mode: 0o644 });
    isSwitched = true;
    return undefined;
  } finally {
    if (!isSwitched) await returnToLocal(paths, timeouts);
  }
}

/** Makes the local homes visible again, and lets jobs start. */
export async function returnToLocal(paths: HomePaths, timeouts: Timeouts): Promise<void> {
  await uncover(paths, timeouts);
  await rm(paths.holdJobs, { force: true });
}

async function inspect(
  { paths, timeouts }: SwitchOptions,
  base: string,
  blocksOnAnyJob = true,
): Promise<{ accounts: readonly Account[]; toCopy: readonly string[]; obstacle: Obstacle | undefined }> {
  const accounts = await readManagedAccounts(paths);
  // Users first: while one is active, the homes need not be compared.
  const busy = await activityObstacle(accounts, false);
  if (busy !== undefined) return { accounts, toCopy: [], obstacle: busy };
  const toCopy = await findFilesToCopy(base, accounts, paths.skeleton, timeouts);
  const obstacle = blocksOnAnyJob && toCopy.length > 0 ? await activityObstacle(accounts, true) : undefined;
  return { accounts, toCopy, obstacle };
}

async function activityObstacle(
  accounts: readonly Account[],
  blocksOnAnyJob: boolean,
): Promise<Obstacle | undefined> {
  const { users, hasJobs } = await readActivity(accounts);
  if (hasJobs && (blocksOnAnyJob || users.length > 0))
    return {
      message: "jobs are running on this node; wait for them, or drain the node",
      retryMs: BUSY_RETRY_MS,
    };
  if (users.length === 0) return undefined;
  const message = `these users must log out of this node and stop their processes: ${users.slice(0, 20).join(", ")}`;
  return { message, retryMs: BUSY_RETRY_MS };
}

async function copyAll(options: SwitchOptions, toCopy: readonly string[]): Promise<Obstacle | undefined> {
  const { paths, nodeName, signal, onCopy } = options;
  for (const path of toCopy) {
    onCopy(`/${path}`);
    const args = [join(paths.originals, path), join(paths.root, path), nodeName, paths.skeleton, paths.work];
    try {
      const command = ["unshare", "--mount", "--propagation", "private", paths.importProgram, ...args];
      if (!(await runLocked(options, command, COPY_TIMEOUT_MS))) return OTHER_NODE;
    } catch (error) {
      if (signal.aborted) return { message: `the copy of /${path} was interrupted`, retryMs: BUSY_RETRY_MS };
      const cause = describeError(error);
      const isFull =
        (error instanceof ProgramError && error.exitCode === EXIT_NO_SPACE) ||
        /No space left|quota exceeded/.test(cause);
      const message = isFull
        ? `the local /${path} does not fit into the shared file system or its quota; raise the quota, add storage or delete files (${cause})`
        : `cannot copy the local /${path}; it is unchanged, and the copy will be retried (${cause})`;
      return { message, retryMs: FAILED_RETRY_MS };
    }
  }
  return undefined;
}

/** Runs a command under the cluster-wide lock. Returns false if another node holds it. Ceph frees a dead node's lock. */
async function runLocked(
  { paths, timeouts, signal }: SwitchOptions,
  command: readonly string[],
  timeoutMs: number,
): Promise<boolean> {
  // In a directory that only root can enter, so that no user can hold the lock.
  const lock = join(paths.root, "system/drafts/import.lock");
  const args = ["--nonblock", "--conflict-exit-code", String(EXIT_LOCKED), lock, ...command];
  return (
    (await run("flock", args, { timeouts, signal, timeoutMs, allowedCodes: [EXIT_LOCKED] })).exitCode === 0
  );
}
