import type { SlurmConfig } from "@cluster-os/api";
import { hasDatabase } from "./database.ts";
import { extendConfig, parameterIn } from "./extend.ts";
import { withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { sharingOf } from "./sharing.ts";
import { PRIORITY_HOOKS } from "./templates/job-submit.ts";

const FAIR_SHARE_WEIGHT = 100_000;

/** SLURM supports both weights only with a database. The period is its minimum, one minute. */
const FAIR_SHARE = {
  PriorityCalcPeriod: 1,
  PriorityWeightAge: FAIR_SHARE_WEIGHT / 10,
  PriorityWeightFairshare: FAIR_SHARE_WEIGHT,
};

/** Orders the queue of a pooled cluster (docs/adr/0064). Call it after the database was added. A site's own parameters take precedence. */
export function withPriorities(config: SlurmConfig): SlurmConfig {
  const { files } = config;
  if (sharingOf(files) !== "Pool" || parameterIn(files, "PriorityType")?.endsWith("basic")) return config;
  const lines = Object.entries(FAIR_SHARE)
    .filter(([name]) => parameterIn(files, name) === undefined)
    .map(([name, value]) => `${name}=${value}`);
  const weighted = hasDatabase(files) ? extendConfig(config, lines) : config;
  const runsLua = parameterIn(files, "JobSubmitPlugins")?.split(",").includes("lua") ?? true;
  return runsLua ? withSubmitHooks(weighted, fill(PRIORITY_HOOKS, { weight: FAIR_SHARE_WEIGHT })) : weighted;
}

/** Returns whether slurmctld needs the root account to load these files. */
export function usesFairShare(files: SlurmConfig["files"]): boolean {
  return hasDatabase(files) && Number(parameterIn(files, "PriorityWeightFairshare")) > 0;
}
