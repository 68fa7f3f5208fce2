/**
 * Binds the shared file system to /home and /shared, on top of their read-only covers.
 *
 * A node that keeps local entries in /home gets one bind mount for each shared home instead of one for /home. The path
 * to a local home then does not lead through Ceph, and works while Ceph stalls.
 */
import { mkdir, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Timeouts } from "@cluster-os/std";
import { bounded, run, type Limits } from "../directories/run.ts";
import type { Probe } from "../host.ts";
import { COVER_SOURCE, coverAt, type Mount, readMounts } from "./mount-table.ts";
import type { HomePaths } from "./paths.ts";

/** Mounts the covers, and the local entries of /home on them. Returns the names of those entries. */
export async function cover(paths: HomePaths, timeouts: Timeouts): Promise<readonly string[]> {
  await run(paths.guardProgram, ["cover", paths.prefix], { timeouts });
  return (await readFile(join(paths.originals, "kept"), "utf8")).split("\0").filter((name) => name !== "");
}

export async function uncover(paths: HomePaths, timeouts: Timeouts): Promise<void> {
  await run(paths.guardProgram, ["uncover", paths.prefix], { timeouts });
}

export function isCovered(mounts: readonly Mount[], paths: HomePaths): boolean {
  return coverAt(mounts, paths.home) !== undefined && coverAt(mounts, paths.shared) !== undefined;
}

/** The bind mounts of the shared file system, whether current or left from a previous mount. */
export function bindsOf(
  mounts: readonly Mount[],
  paths: HomePaths,
  kept: readonly string[],
): readonly Mount[] {
  const covers = [coverAt(mounts, paths.shared)?.id, coverAt(mounts, paths.home)?.id];
  const local = new Set(kept.map((name) => escapePath(join(paths.home, name))));
  return covers.flatMap((id) =>
    mounts.filter(({ parentId, target }) => parentId === id && !local.has(target)),
  );
}

/** Escapes a path as the mount table does. */
function escapePath(path: string): string {
  return path.replace(
    /[ \t\n\\]/g,
    (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`,
  );
}

/** Detaches mounts without touching them. Processes keep their open files. */
export async function unbind(binds: readonly Mount[], timeouts: Timeouts): Promise<void> {
  for (const { target } of binds) {
    await run("umount", ["--lazy", "--no-canonicalize", "--internal-only", target], { timeouts }).catch(
      async (error: unknown) => {
        if (
          (await readMounts()).some(({ id }) =>
            binds.some((bind) => bind.id === id && bind.target === target),
          )
        )
          throw error;
      },
    );
  }
}

/** Creates the missing bind mounts. /shared comes last, because SLURM starts jobs once it is there. */
export async function bind(
  paths: HomePaths,
  kept: readonly string[],
  probe: Probe,
  limits: Limits,
): Promise<void> {
  const bound = new Set(bindsOf(await readMounts(), paths, kept).map(({ target }) => target));
  const bindOne = async (source: string, target: string): Promise<void> => {
    if (bound.has(target)) return;
    await run("mount", ["--no-canonicalize", "--bind", join(paths.root, source), target], limits);
  };
  if (kept.length === 0 || bound.has(paths.home)) await bindOne("home", paths.home);
  else {
    const missing = (await listSharedHomes(paths, probe, limits))
      .filter((name) => !kept.includes(name))
      .map((name) => join(paths.home, name))
      .filter((target) => !bound.has(target));
    await createMountPoints(paths.home, missing, limits.timeouts);
    for (const target of missing) await bindOne(`home/${basename(target)}`, target);
  }
  await bindOne("shared", paths.shared);
}

async function listSharedHomes(
  { root }: HomePaths,
  probe: Probe,
  limits: Limits,
): Promise<readonly string[]> {
  const path = join(root, "home");
  const entries = await bounded(`listing ${path}`, () => probe.list(path, []), limits);
  return entries
    .filter(({ name, isDirectory }) => isDirectory && /^\w[\w.-]*$/.test(name))
    .map(({ name }) => name);
}

async function createMountPoints(
  home: string,
  targets: readonly string[],
  timeouts: Timeouts,
): Promise<void> {
  if (targets.length === 0) return;
  // With both source and target, mount does not apply the options of a /home partition in /etc/fstab.
  const remount = (mode: string): Promise<unknown> =>
    run("mount", ["-t", "ramfs", "-o", `remount,${mode},nosuid,nodev,noexec`, COVER_SOURCE, home], {
      timeouts,
    });
  await remount("rw");
  try {
    for (const target of targets) await mkdir(target, { recursive: true });
  } finally {
    await remount("ro");
  }
}
