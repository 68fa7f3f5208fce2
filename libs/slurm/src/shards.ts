import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { hasSiteScript, withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { SHARD_HOOKS } from "./templates/job-submit.ts";

/** Rejects shards with a type, and more shards than one GPU has. SLURM would accept both requests, and never start them. */
export function withShardCheck(
  config: SlurmConfig,
  { resources: { shardsPerGpu } }: Pick<SlurmClusterSpec, "resources">,
): SlurmConfig {
  if (shardsPerGpu === undefined || hasSiteScript(config)) return config;
  return withSubmitHooks(config, fill(SHARD_HOOKS, { shardsPerGpu }));
}
