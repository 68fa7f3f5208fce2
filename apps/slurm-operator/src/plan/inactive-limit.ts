import type { SlurmClusterStatus, SlurmConfig } from "@cluster-os/api";
import { hasInactiveLimit, withInactiveLimit } from "@cluster-os/slurm";

/** The limit also ends the job of a suspended srun, so only a new cluster gets it, or one whose published configuration has it. */
export function planInactiveLimit(
  rendered: SlurmConfig,
  published: SlurmConfig | undefined,
  status: SlurmClusterStatus | undefined,
): SlurmConfig {
  const applies = published ? hasInactiveLimit(published) : status?.config === undefined;
  return applies ? withInactiveLimit(rendered) : rendered;
}
