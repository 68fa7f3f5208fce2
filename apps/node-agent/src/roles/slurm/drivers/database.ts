import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { systemUnits } from "@cluster-os/host";
import {
  emptyAccountingCache,
  hasDatabase,
  managedClusterId,
  managedClusterOf,
  signerOf,
} from "@cluster-os/slurm";
import { utf8, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import type { ConfigFiles } from "../configuration.ts";
import {
  databaseDigest,
  managedEnvironment,
  type DatabaseObserved,
  type DatabaseSetting,
} from "../database.ts";
import { daemonEnvironment, signerEnvironment } from "../files.ts";
import { seedAccountingCache } from "./accounting-cache.ts";
import { readSecret, readTexts, SLURM_PATHS, writeSecret, writeTexts } from "./files.ts";
import { attempt, UNIT_TIMEOUT_MS } from "./programs.ts";

export const DATABASE_UNIT = "cluster-os-slurmdbd.service";
const MARIADB_UNIT = "cluster-os-slurm-database.service";
/** The environment of libexec/slurm-accounting and slurm-database. MariaDB's unit starts only if it exists. */
const MANAGED_ENVIRONMENT = "/var/lib/slurm/database/managed.env";
export const READY_FILE = "/run/slurmdbd/ready";

/** The timeout for sacctmgr, which waits for slurmdbd and its database. */
const SACCTMGR_TIMEOUT_MS = 10_000;

export async function observeDatabase(): Promise<Omit<DatabaseObserved, "unit">> {
  const conf = await readSecret(SLURM_PATHS.database, "slurm", 0o600);
  return { digest: conf && databaseDigest(conf.toString("utf8")), isServing: existsSync(READY_FILE) };
}

export async function startDatabase(
  { conf, signer, managedCluster }: DatabaseSetting,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  await writeFileIfChanged(SLURM_PATHS.databaseEnvironment, daemonEnvironment(signer), { mode: 0o644 });
  await mkdir(dirname(SLURM_PATHS.database), { recursive: true, mode: 0o755 });
  if (managedCluster === undefined) {
    await rm(MANAGED_ENVIRONMENT, { force: true });
    await systemUnits.command("stop", MARIADB_UNIT, { signal, wait: false });
  } else {
    const text = managedEnvironment(managedCluster, timeouts);
    await writeFileIfChanged(MANAGED_ENVIRONMENT, text, { mode: 0o644 });
  }
  // slurmdbd.conf(5) requires this mode.
  await writeSecret(SLURM_PATHS.database, utf8(conf), "slurm", 0o600);
  await systemUnits.command("restart", DATABASE_UNIT, { signal, wait: false });
}

/** slurmdbd reads the keys of auth/slurm only when it starts. */
export async function reloadDatabaseKeys(timeouts: Timeouts, signal: AbortSignal): Promise<void> {
  const environment = (await readFileIfExists(SLURM_PATHS.databaseEnvironment))?.toString("utf8");
  if (environment === daemonEnvironment("slurm"))
    await systemUnits.command("try-restart", DATABASE_UNIT, {
      signal,
      timeoutMs: timeouts.ms(UNIT_TIMEOUT_MS),
    });
}

/** Completes slurmctld's state, so that it can load these files (by default, the installed ones) while the database is down. */
export async function seedAccountingState(files?: ConfigFiles["files"]): Promise<void> {
  const loaded = files ?? (await readTexts(SLURM_PATHS.controller));
  const cluster = managedClusterOf(loaded);
  if (cluster !== undefined) await seedManagedState(cluster);
  await seedAccountingCache(loaded);
}

async function seedManagedState(cluster: string): Promise<void> {
  const identity = `${cluster}|${managedClusterId(cluster)}`;
  if ((await readFileIfExists(SLURM_PATHS.clusterName))?.toString("utf8") !== identity)
    await writeSecret(SLURM_PATHS.clusterName, utf8(identity), "slurm", 0o600);
  for (const [name, content] of Object.entries(emptyAccountingCache())) {
    const path = join(SLURM_PATHS.state, name);
    if (existsSync(path)) continue;
    // slurmctld leaves only the previous version if it is killed while it saves, and does not read that.
    await writeSecret(path, (await readFileIfExists(`${path}.old`)) ?? content, "slurm", 0o600);
  }
}

/**
 * Prepares for a configuration with an external database, and leaves its files in the candidate directory. Throws if the database
 * does not respond: without cached data, slurmctld would wait for it forever and accept no job.
 */
export async function prepareForDatabase(
  files: ConfigFiles["files"],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  if (!hasExternalDatabase(files)) return;
  await writeTexts(SLURM_PATHS.candidate, files);
  const { failed, stderr } = await attempt("sacctmgr", ["--noheader", "--parsable2", "show", "cluster"], {
    signal,
    timeoutMs: timeouts.ms(SACCTMGR_TIMEOUT_MS),
    env: { SLURM_CONF: join(SLURM_PATHS.candidate, "slurm.conf"), ...signerEnvironment(signerOf(files)) },
  });
  if (failed)
    throw new Error(
      `the SLURM database is not responding, so the configuration that uses it is not applied yet: ${stderr.trim().slice(-1024)}; see journalctl --unit=${DATABASE_UNIT}`,
    );
  // The database has its own ID for the cluster. slurmctld adopts it if it has none, and otherwise exits (seen with 24.11.5).
  const ran = (await readFileIfExists(join(SLURM_PATHS.controller, "slurm.conf")))?.toString("utf8") ?? "";
  if (!hasExternalDatabase({ "slurm.conf": ran })) await rm(SLURM_PATHS.clusterName, { force: true });
}

function hasExternalDatabase(files: ConfigFiles["files"]): boolean {
  return hasDatabase(files) && managedClusterOf(files) === undefined;
}
