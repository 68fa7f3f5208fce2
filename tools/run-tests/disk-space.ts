/** Frees disk space for a scenario, by removing cached roots and images that the next build or boot can recreate. */
import { existsSync, globSync, readFileSync, renameSync, statfsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { execa } from "execa";

export interface Directories {
  readonly cache: string;
  /** Has a directory for each lab. */
  readonly labs: string;
}

const DIGEST = "[0-9a-f]".repeat(64);
/** The layers of a disk image fit only those that they were built on, so they are removed together. */
const REMOVABLE = [`{lab-root,vm-root,vm-disk}/${DIGEST}`, "disk-image", "disk-image-arm64", "plain-debian"];

/** Removes the oldest entries until the labs have `gib` free, and returns the free GiB. */
export async function makeRoom(gib: number, { cache, labs }: Directories): Promise<number> {
  const disk = nearestExisting(labs);
  const trash = join(cache, "trash");
  const emptyTrash = (): Promise<unknown> => execa("rm", ["-rf", "--one-file-system", trash]);
  if (freeGib(disk) >= gib) return freeGib(disk);
  await emptyTrash();
  const entries = globSync(REMOVABLE, { cwd: cache })
    .map((name) => ({ path: join(cache, name), stats: statSync(join(cache, name)) }))
    .filter(({ stats }) => stats.dev === statSync(disk).dev)
    .sort((left, right) => left.stats.mtimeMs - right.stats.mtimeMs);
  for (const { path } of entries) {
    if (freeGib(disk) >= gib) break;
    if (isInUse(path, labs)) continue;
    console.log(`removing ${path} to free disk space`);
    // An interrupted removal must not leave a part of the entry under its name.
    renameSync(path, trash);
    await emptyTrash();
  }
  return freeGib(disk);
}

/** A build has a draft in its cache. A lab's record also covers machines that are off. */
function isInUse(path: string, labs: string): boolean {
  if ([path, dirname(path)].some((cwd) => globSync("draft*", { cwd }).length > 0)) return true;
  return globSync([join(labs, "*/lab.json"), "/proc/[0-9]*/mountinfo"]).some((file) => {
    try {
      return readFileSync(file, "utf8").includes(path);
    } catch {
      // The process has exited, or the lab is down.
      return false;
    }
  });
}

function freeGib(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return (bavail * bsize) / 2 ** 30;
}

function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}
