/** Inspects the local homes and the processes that may use them. */
import { lstat, readdir, readFile, readlink } from "node:fs/promises";
import { join } from "node:path";
import type { Timeouts } from "@cluster-os/std";
import { ignoreMissing } from "@cluster-os/std/drivers";
import { run } from "../directories/run.ts";
import { type Mount, topMount } from "./mount-table.ts";
import type { HomePaths } from "./paths.ts";

const MANAGED_GROUP = "cluster-os-users";
const NETWORK_TYPE = /^(nfs|cifs|smb|autofs|ceph|lustre|gpfs|beegfs|afs|9p|virtiofs|fuse\.)/;

export interface Account {
  readonly name: string;
  readonly uid: number;
}

export interface Activity {
  /** Managed users who have a process on this node. */
  readonly users: readonly string[];
  readonly hasJobs: boolean;
}

export async function readManagedAccounts(paths: HomePaths): Promise<readonly Account[]> {
  const table = async (path: string): Promise<string[][]> =>
    (await readFile(path, "utf8")).split("\n").map((line) => line.split(":"));
  const members = (await table(paths.group)).find(([name]) => name === MANAGED_GROUP)?.[3]?.split(",") ?? [];
  return (await table(paths.passwd))
    .map(([name = "", , uid]) => ({ name, uid: Number(uid) }))
    .filter(({ name }) => name !== "" && members.includes(name));
}

/** Returns why /home or /shared must not be covered: an administrator has set it up in another way. */
export async function foreignSetup(mounts: readonly Mount[], paths: HomePaths): Promise<string | undefined> {
  for (const path of [paths.home, paths.shared]) {
    const type = topMount(mounts, path)?.type ?? "";
    if (NETWORK_TYPE.test(type)) return `${path} is a mount of type ${type}; mount it elsewhere`;
    if ((await lstat(path).catch(ignoreMissing))?.isDirectory() === false)
      return `${path} is a link or a file; replace it with a directory or a bind mount`;
  }
  return undefined;
}

/**
 * Lists what holds files to copy, as paths below `base`: "home/ann", "shared". A home that is an unchanged copy of the
 * skeleton holds none.
 */
export async function findFilesToCopy(
  base: string,
  accounts: readonly Account[],
  skeleton: string,
  timeouts: Timeouts,
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const { name } of accounts) {
    const home = join(base, "home", name);
    if (!(await lstat(home).catch(ignoreMissing))?.isDirectory()) continue;
    const args = ["--recursive", "--brief", "--no-dereference", skeleton, home];
    if ((await run("diff", args, { timeouts, allowedCodes: [1, 2] })).exitCode !== 0)
      found.push(`home/${name}`);
  }
  const shared = join(base, "shared");
  if ((await lstat(shared).catch(ignoreMissing)) !== undefined && (await readdir(shared)).length > 0)
    found.push("shared");
  return found;
}

/** Scans the node's processes. Those of pods do not count: a pod may use any UID. */
export async function readActivity(accounts: readonly Account[]): Promise<Activity> {
  const namespace = await readlink("/proc/self/ns/pid");
  const users = new Set<string>();
  let hasJobs = false;
  for (const pid of (await readdir("/proc")).filter((name) => /^\d+$/.test(name))) {
    const status = await readFile(`/proc/${pid}/status`, "utf8").catch(() => "");
    const uid = Number(/^Uid:\t(\d+)/m.exec(status)?.[1]);
    const account = accounts.find((one) => one.uid === uid);
    const isJob = status.startsWith("Name:\tslurmstepd\n") && !(await isScopeHolder(pid));
    if ((account === undefined && !isJob) || /^State:\tZ.*^Threads:\t1$/ms.test(status)) continue;
    if ((await readlink(`/proc/${pid}/ns/pid`).catch(() => namespace)) !== namespace) continue;
    if (account !== undefined && !(await isUserManager(pid, status))) users.add(account.name);
    hasJobs ||= isJob;
  }
  return { users: [...users].sort(), hasJobs };
}

/**
 * A user's systemd instance and its PAM helper keep no file of the home open. They can outlive the last session indefinitely:
 * with lingering, or if systemd misses the session's end, as in a container with cgroup v1. The services that they run still count.
 */
async function isUserManager(pid: string, status: string): Promise<boolean> {
  if (!/^Name:\t(systemd|\(sd-pam\))\n/.test(status)) return false;
  return (await readlink(`/proc/${pid}/cwd`).catch(() => "")) === "/";
}

/** With cgroup v2, a permanent `slurmstepd infinity` keeps SLURM's systemd scope alive. */
async function isScopeHolder(pid: string): Promise<boolean> {
  return (await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "")).endsWith("\0infinity\0");
}
