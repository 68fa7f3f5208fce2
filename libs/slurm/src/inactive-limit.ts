import type { SlurmConfig } from "@cluster-os/api";
import { extendConfig, parameterIn } from "./extend.ts";

const PARAMETER = "InactiveLimit";
/** slurmctld pings every third of this time and gives up after four thirds, so an outage of five minutes ends no job. */
const LIMIT_S = 600;

/**
 * Makes slurmctld end an allocation whose srun or salloc is gone, because its node failed or because a failover lost the job's end.
 * SLURM would otherwise keep it until its time limit, if it has one. The spec's own value takes precedence.
 */
export function withInactiveLimit(config: SlurmConfig): SlurmConfig {
  return hasInactiveLimit(config) ? config : extendConfig(config, [`${PARAMETER}=${LIMIT_S}`]);
}

export function hasInactiveLimit({ files }: Pick<SlurmConfig, "files">): boolean {
  return parameterIn(files, PARAMETER) !== undefined;
}
