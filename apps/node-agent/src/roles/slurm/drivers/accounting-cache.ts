import { mkdir, rm, rmdir, stat } from "node:fs/promises";
import { join } from "node:path";
import {
  gpuTresCache,
  hasDatabase,
  hasGpuTres,
  hasRootAccount,
  rootAccountCache,
  tracksGpus,
  usesFairShare,
} from "@cluster-os/slurm";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { ConfigFiles } from "../configuration.ts";
import { readTexts, SLURM_PATHS, writeSecret } from "./files.ts";

/** A file in which slurmctld caches the database. It exits if the database is down and the file lacks what its configuration needs. */
interface Cache {
  readonly path: string;
  readonly isNeeded: (files: ConfigFiles["files"]) => boolean;
  /** Whether a slurmctld that runs with these files saves what is needed. */
  readonly isSaved: (files: ConfigFiles["files"]) => boolean;
  readonly isComplete: (content: Uint8Array) => boolean;
  readonly seed: () => Uint8Array;
}

const CACHES: readonly Cache[] = [
  {
    path: join(SLURM_PATHS.state, "assoc_mgr_state"),
    isNeeded: usesFairShare,
    isSaved: hasDatabase,
    isComplete: hasRootAccount,
    seed: rootAccountCache,
  },
  {
    path: join(SLURM_PATHS.state, "last_tres"),
    isNeeded: tracksGpus,
    isSaved: tracksGpus,
    isComplete: hasGpuTres,
    seed: gpuTresCache,
  },
];

/** Adds the root account for fair share, and the resources of GPU accounting, if these files need them. */
export async function seedAccountingCache(files: ConfigFiles["files"]): Promise<void> {
  for (const cache of CACHES)
    if (cache.isNeeded(files) && !(await isComplete(cache)))
      await writeSecret(cache.path, cache.seed(), "slurm", 0o600);
}

/** The running slurmctld would overwrite a seeded cache when it reloads. Call this before seeding. */
export async function protectAccountingCache(files: ConfigFiles["files"]): Promise<void> {
  for (const cache of CACHES) {
    if (!cache.isNeeded(files) || (await isProtected(cache))) continue;
    // Soon after a feature was turned off, the file is still complete, but the running slurmctld would not keep it so.
    if (cache.isSaved(await readTexts(SLURM_PATHS.controller)) && (await isComplete(cache))) continue;
    await rm(draftOf(cache), { force: true });
    await mkdir(draftOf(cache));
  }
}

export async function releaseAccountingCache(): Promise<void> {
  for (const cache of CACHES) if (await isProtected(cache)) await rmdir(draftOf(cache));
}

/** slurmctld saves the cache through this path, so a directory there keeps it from saving. */
function draftOf({ path }: Cache): string {
  return `${path}.new`;
}

async function isProtected(cache: Cache): Promise<boolean> {
  return (await stat(draftOf(cache)).catch(() => undefined))?.isDirectory() ?? false;
}

async function isComplete(cache: Cache): Promise<boolean> {
  return cache.isComplete((await readFileIfExists(cache.path)) ?? Buffer.alloc(0));
}
