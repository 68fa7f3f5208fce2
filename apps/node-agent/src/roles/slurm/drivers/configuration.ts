import { rm } from "node:fs/promises";
import { tryProgram } from "@cluster-os/host";
import {
  hashOfFiles,
  parseConfigRecord,
  rejectionReasonOf,
  renderConfig,
  signerOf,
  trialFiles,
  type ConfigRecord,
} from "@cluster-os/slurm";
import { describeError, type Timeouts } from "@cluster-os/std";
import { readFileIfExists, waitFor, writeFileAtomic, writeFileIfChanged } from "@cluster-os/std/drivers";
import { reloadResult, UNKNOWN, type ConfigFiles, type ConfigObserved } from "../configuration.ts";
import { signerEnvironment, daemonEnvironment, type Signer } from "../files.ts";
import { protectAccountingCache, releaseAccountingCache } from "./accounting-cache.ts";
import { prepareForDatabase, seedAccountingState } from "./database.ts";
import { readHash, readTexts, SLURM_PATHS, writeHash, writeTexts } from "./files.ts";
import { scontrol, slurmctldStatus } from "./programs.ts";
import { recountJobs } from "./user-limits.ts";

/** Runs an isolated slurmctld. The script documents its exit codes. */
const TRIAL_PROGRAM = "/usr/lib/cluster-os/libexec/try-slurmctld";
const REJECTED = 3;
const TRIAL_MS = 30_000;
/** slurmctld loads its configuration within a second, unless the node is busy. */
export const RECONFIGURE_MS = 15_000;

export async function observeConfiguration(): Promise<ConfigObserved & { readonly signer?: Signer }> {
  const [configHash, files, configRecord, environment] = await Promise.all([
    readHash(SLURM_PATHS.controller),
    readTexts(SLURM_PATHS.controller),
    readRecord(),
    readFileIfExists(SLURM_PATHS.controllerEnvironment),
  ]);
  if (configHash === undefined) return { configRecord };
  return {
    configHash,
    isConfigTorn:
      hashOfFiles(files) !== configHash ||
      environment?.toString("utf8") !== daemonEnvironment(signerOf(files)),
    signer: signerOf(files),
    configRecord,
  };
}

/**
 * Validates a configuration with a separate slurmctld, installs it, and reloads the running slurmctld, which keeps its jobs. If
 * slurmctld rejects it, the previous one stays, and this resolves with the message. Throws if the result is unknown.
 */
export async function applyConfig(
  config: ConfigFiles,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { hash, files } = config;
  const record = await readRecord();
  const reject = async (message: string): Promise<string> => {
    await writeRecord({ ...record, refused: { hash, message } });
    return message;
  };
  const rejection = await validateConfig(files, timeouts, signal);
  if (rejection !== undefined) return reject(rejection);
  await prepareForDatabase(files, timeouts, signal);
  const before = record.ran ?? (await readConfig());
  const outcome = await installAndReload(config, timeouts, signal);
  if (outcome === "ended") {
    await install(before.files);
    await writeHash(SLURM_PATHS.controller, before.hash);
    return reject(
      "slurmctld exited while loading the configuration, although it passed validation; see /var/log/slurm/slurmctld.log",
    );
  }
  if (outcome === "taken") await writeRecord({ ran: config });
  return undefined;
}

/**
 * Installs a configuration, and reloads slurmctld if it runs. Throws if slurmctld does not confirm the reload. Its configuration is
 * then unknown until the next reload.
 */
export async function installAndReload(
  { hash, files }: ConfigFiles,
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<"taken" | "ended" | "down"> {
  const pid = (await slurmctldStatus(timeouts, signal))?.pid ?? 0;
  if (pid !== 0) {
    await writeHash(SLURM_PATHS.controller, UNKNOWN);
    await protectAccountingCache(files);
  }
  await install(files);
  const outcome = pid === 0 ? "down" : (await reloadSlurmctld(pid, timeouts, signal)) ? "taken" : "ended";
  await releaseAccountingCache();
  if (outcome === "taken") await recountJobs(files, timeouts, signal);
  await writeHash(SLURM_PATHS.controller, hash);
  return outcome;
}

/** Records that the installed configuration works, if slurmctld responds, and which one it rejected. */
export async function recordConfig(
  refused: ConfigRecord["refused"],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<void> {
  if ((await scontrol(["ping"], timeouts, signal)).failed) return;
  const ran = await readConfig();
  if (ran.hash !== (await readHash(SLURM_PATHS.controller))) return;
  // The files may have been installed while slurmctld was down.
  await recountJobs(ran.files, timeouts, signal);
  await writeRecord({ ran, refused });
}

/** The installed configuration. */
async function readConfig(): Promise<ConfigFiles> {
  const files = await readTexts(SLURM_PATHS.controller);
  return { hash: hashOfFiles(files), files };
}

async function install(files: ConfigFiles["files"]): Promise<void> {
  const environment = daemonEnvironment(signerOf(files));
  await writeFileIfChanged(SLURM_PATHS.controllerEnvironment, environment, { mode: 0o644 });
  await removeOtherClusterName(files);
  await seedAccountingState(files);
  await writeTexts(SLURM_PATHS.controller, files);
}

/** slurmctld stores "name|number" of its cluster, and exits if the name differs, as it can after the SlurmCluster was recreated. */
async function removeOtherClusterName(files: ConfigFiles["files"]): Promise<void> {
  const [stored] = (await readFileIfExists(SLURM_PATHS.clusterName))?.toString("utf8").split("|") ?? [];
  const isSame = files["slurm.conf"]?.split("\n").includes(`ClusterName=${stored}`);
  if (stored !== undefined && !isSame) await rm(SLURM_PATHS.clusterName, { force: true });
}

/** Returns slurmctld's message if it rejects these files. If it also fails with the default configuration, the fault is in the node. */
async function validateConfig(
  files: ConfigFiles["files"],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<string | undefined> {
  const rejection = await tryConfig(files, timeouts, signal);
  if (rejection === undefined) return undefined;
  const plain = renderConfig("default", { auth: signerOf(files) }, []);
  const failure = await tryConfig(plain.files, timeouts, signal);
  if (failure !== undefined)
    throw new Error(
      `cannot validate configurations on this node, because slurmctld fails even with the default one: ${failure}`,
    );
  return rejection;
}

async function tryConfig(
  files: ConfigFiles["files"],
  timeouts: Timeouts,
  signal: AbortSignal,
): Promise<string | undefined> {
  await writeTexts(SLURM_PATHS.candidate, trialFiles(files));
  const options = { timeoutMs: timeouts.ms(TRIAL_MS), signal, env: signerEnvironment(signerOf(files)) };
  const { exitCode, stderr } = await tryProgram(TRIAL_PROGRAM, [SLURM_PATHS.candidate], options).catch(
    (error: unknown) => {
      signal.throwIfAborted();
      return { exitCode: undefined, stderr: describeError(error) };
    },
  );
  if (exitCode === 0) return undefined;
  if (exitCode === REJECTED) return rejectionReasonOf(stderr);
  throw new Error(`cannot validate the configuration, will retry: ${stderr.slice(-1024)}`);
}

/** Reloads slurmctld. Returns false if it exited because of the installed files, and throws if the result is not known yet. */
async function reloadSlurmctld(pid: number, timeouts: Timeouts, signal: AbortSignal): Promise<boolean> {
  const { failed, stderr } = await scontrol(["reconfigure"], timeouts, signal, RECONFIGURE_MS);
  const seen = await waitFor(
    async () => {
      const now = await slurmctldStatus(timeouts, signal);
      const isUp = now?.pid !== pid || !(await scontrol(["ping"], timeouts, signal)).failed;
      return isUp && { now };
    },
    {
      what: "slurmctld to load its new configuration",
      timeoutMs: timeouts.ms(RECONFIGURE_MS),
      everyMs: timeouts.ms(200),
      signal,
    },
  );
  const result = reloadResult(pid, !failed, seen.now);
  if (result === undefined) throw new Error(`slurmctld did not confirm its new configuration: ${stderr}`);
  return result === "taken";
}

async function readRecord(): Promise<ConfigRecord> {
  return parseConfigRecord((await readFileIfExists(SLURM_PATHS.configRecord))?.toString("utf8"));
}

async function writeRecord(record: ConfigRecord): Promise<void> {
  await writeFileAtomic(SLURM_PATHS.configRecord, JSON.stringify(record), { mode: 0o600 });
}
