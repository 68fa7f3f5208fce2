import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { hasSiteScript, withSubmitHooks } from "./job-submit.ts";
import { fill } from "./render.ts";
import { SHARD_HOOKS } from "./templates/job-submit.ts";

/** Rejects a request for more shards than one GPU has. SLURM would accept it on a node with several GPUs, and never start it. */
export function withShardCheck(
  config: SlurmConfig,
  { resources: { shardsPerGpu } }: Pick<SlurmClusterSpec, "resources">,
): SlurmConfig {
  if (shardsPerGpu === undefined || hasSiteScript(config)) return config;
  return withSubmitHooks(config, fill(SHARD_HOOKS, { shardsPerGpu }));
}
