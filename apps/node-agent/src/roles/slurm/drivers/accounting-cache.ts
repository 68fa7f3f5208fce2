import { mkdir, rm, rmdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { hasRootAccount, rootAccountCache, usesFairShare } from "@cluster-os/slurm";
import { readFileIfExists } from "@cluster-os/std/drivers";
import type { ConfigFiles } from "../configuration.ts";
import { SLURM_PATHS, writeSecret } from "./files.ts";

const CACHE = join(SLURM_PATHS.state, "assoc_mgr_state");
/** slurmctld saves the cache through this path, so a directory there keeps it from saving. */
const DRAFT = `${CACHE}.new`;

/** With fair share, slurmctld exits if the database is down and its cache lacks the root account. */
export async function seedRootAccount(files: ConfigFiles["files"]): Promise<void> {
  if (await lacksRootAccount(files)) await writeSecret(CACHE, rootAccountCache(), "slurm", 0o600);
}

/** A slurmctld that has never reached a database would overwrite the seeded cache when it reloads. Call this before seeding. */
export async function protectAccountingCache(files: ConfigFiles["files"]): Promise<void> {
  if (!(await lacksRootAccount(files)) || (await isProtected())) return;
  await rm(DRAFT, { force: true });
  await mkdir(DRAFT);
}

export async function releaseAccountingCache(): Promise<void> {
  if (await isProtected()) await rmdir(DRAFT);
}

async function isProtected(): Promise<boolean> {
  return (await stat(DRAFT).catch(() => undefined))?.isDirectory() ?? false;
}

async function lacksRootAccount(files: ConfigFiles["files"]): Promise<boolean> {
  return usesFairShare(files) && !hasRootAccount((await readFileIfExists(CACHE)) ?? Buffer.alloc(0));
}
