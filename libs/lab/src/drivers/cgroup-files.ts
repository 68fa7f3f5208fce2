import { mkdir, readdir, readFile, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { waitFor } from "@cluster-os/std/drivers";
import { parseHierarchies, type CgroupHierarchy, type CgroupPlan } from "../cgroups.ts";
import { listIfExists, numbersIn, readIfExists } from "./processes.ts";

export interface CgroupInfo {
  readonly hierarchies: readonly CgroupHierarchy[];
  /** Controllers that the root of cgroup version 2 offers. */
  readonly unifiedControllers: readonly string[];
}

export async function readCgroupInfo(): Promise<CgroupInfo> {
  const hierarchies = parseHierarchies(
    await readFile("/proc/self/cgroup", "utf8"),
    await readFile("/proc/self/mountinfo", "utf8"),
  );
  const unified = hierarchies.find((one) => one.version === 2);
  const controllers =
    unified === undefined ? undefined : await readIfExists(join(unified.mountPoint, "cgroup.controllers"));
  return { hierarchies, unifiedControllers: (controllers ?? "").split(/\s+/).filter(Boolean) };
}

/** Creates the cgroups and prepares them for processes to join. Existing cgroups are kept. */
export async function createCgroups(plans: readonly CgroupPlan[]): Promise<void> {
  for (const { path, parent, copyCpuset, enable } of plans) {
    await mkdir(path, { recursive: true });
    for (const directory of enable.length > 0 ? [parent, path] : []) {
      await writeFile(join(directory, "cgroup.subtree_control"), enable.map((one) => `+${one}`).join(" "));
    }
    if (!copyCpuset) continue;
    for (const file of ["cpuset.cpus", "cpuset.mems"])
      await writeFile(join(path, file), await readFile(join(parent, file)));
    await writeFile(join(path, "cgroup.clone_children"), "1");
  }
}

/** Lists the processes in these cgroups and their descendants. */
export async function membersOf(cgroups: readonly string[]): Promise<number[]> {
  const pids = new Set<number>();
  for (const cgroup of cgroups) {
    for (const directory of await withDescendants(cgroup)) {
      for (const pid of numbersIn((await readIfExists(join(directory, "cgroup.procs"))) ?? "")) pids.add(pid);
    }
  }
  return [...pids];
}

/** Removes a cgroup and its descendants. Retries while the kernel returns EBUSY because a killed process is still exiting. */
export async function removeCgroup(path: string): Promise<void> {
  await waitFor(async () => (await removeOnce(path)) || undefined, {
    what: `the last process in ${path} to exit`,
    timeoutMs: 10_000,
    everyMs: 20,
  });
}

async function removeOnce(path: string): Promise<boolean> {
  for (const directory of (await withDescendants(path)).reverse()) {
    try {
      await rmdir(directory);
    } catch (error) {
      const code = (error as NodeJS.ErrnoException).code;
      if (code === "EBUSY") return false;
      if (code !== "ENOENT") throw error;
    }
  }
  return true;
}

/** Finds the cgroups with a matching name directly below each hierarchy's root or the caller's cgroup. */
export async function findCgroups(info: CgroupInfo, isOurs: (name: string) => boolean): Promise<string[]> {
  const parents = new Set(info.hierarchies.flatMap(({ mountPoint, own }) => [mountPoint, own]));
  const found = await Promise.all(
    [...parents].map(async (parent) =>
      (await listIfExists(parent)).filter(isOurs).map((name) => join(parent, name)),
    ),
  );
  return found.flat();
}

export async function exists(cgroup: string): Promise<boolean> {
  return (await listIfExists(cgroup)).length > 0;
}

/** Lists a directory and its descendants, parents first. Returns an empty list if it does not exist. */
async function withDescendants(path: string): Promise<string[]> {
  let entries;
  try {
    entries = await readdir(path, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
  const below = await Promise.all(
    entries.filter((entry) => entry.isDirectory()).map((entry) => withDescendants(join(path, entry.name))),
  );
  return [path, ...below.flat()];
}
