import { mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hasDatabase, signerOf } from "@cluster-os/slurm";
import { utf8 } from "@cluster-os/std";
import { readFileIfExists, writeFileIfChanged } from "@cluster-os/std/drivers";
import { execa } from "execa";
import type { ConfigFiles } from "../configuration.ts";
import { databaseDigest, type DatabaseSetting } from "../database.ts";
import { daemonEnvironment, signerEnvironment } from "../files.ts";
import { readSecret, SLURM_PATHS, writeSecret, writeTexts } from "./files.ts";
import { actUnit } from "./units.ts";

export const DATABASE_UNIT = "cluster-os-slurmdbd.service";

/** sacctmgr asks slurmdbd, and that its database. */
const ANSWER_MS = 10_000;

/** Of what slurmdbd was begun with. */
export async function observeDatabaseDigest(): Promise<string | undefined> {
  const conf = await readSecret(SLURM_PATHS.database, "slurm", 0o600);
  return conf && databaseDigest(conf.toString("utf8"));
}

export async function startDatabase({ conf, signer }: DatabaseSetting, signal: AbortSignal): Promise<void> {
  await writeFileIfChanged(SLURM_PATHS.databaseEnvironment, daemonEnvironment(signer), { mode: 0o644 });
  await mkdir(dirname(SLURM_PATHS.database), { recursive: true, mode: 0o755 });
  // slurmdbd.conf(5): no other mode than this one.
  await writeSecret(SLURM_PATHS.database, utf8(conf), "slurm", 0o600);
  await actUnit("restart", DATABASE_UNIT, signal);
}

/**
 * Makes way for a configuration with a database, where it has one. Throws where that does not answer: slurmctld would wait for it without end,
 * and take no job, unless it has heard of it before. The files are left in the folder of candidates.
 */
export async function prepareForDatabase(files: ConfigFiles["files"], signal: AbortSignal): Promise<void> {
  if (!hasDatabase(files)) return;
  await writeTexts(SLURM_PATHS.candidate, files);
  const { failed, stderr } = await execa("sacctmgr", ["--noheader", "--parsable2", "show", "cluster"], {
    reject: false,
    cancelSignal: signal,
    timeout: ANSWER_MS,
    env: { SLURM_CONF: join(SLURM_PATHS.candidate, "slurm.conf"), ...signerEnvironment(signerOf(files)) },
  });
  signal.throwIfAborted();
  if (failed)
    throw new Error(
      `the SLURM database is not responding, so the configuration that uses it is not applied yet: ${stderr.trim().slice(-1024)}; see journalctl --unit=${DATABASE_UNIT}`,
    );
  // It has a number of its own for the cluster. slurmctld takes it over where it has none, and else ends (seen with 24.11.5).
  const ran = (await readFileIfExists(join(SLURM_PATHS.controller, "slurm.conf")))?.toString("utf8") ?? "";
  if (!hasDatabase({ "slurm.conf": ran })) await rm(SLURM_PATHS.clusterName, { force: true });
}
