import { ARCHITECTURES, MACHINE_NAMES, type SlurmClusterSpec, type SlurmConfig } from "@cluster-os/api";
import { withFile } from "./extend.ts";
import type { SlurmNode } from "./nodes.ts";
import { architectureFeatureOf, defaultPartitionOf, partitionsOf } from "./partitions.ts";
import { LOAN_SCRIPT } from "./pool/commands.ts";
import { fill } from "./render.ts";
import { ARCHITECTURE_HOOK } from "./templates/architectures.ts";

const SCRIPT = "cli_filter.lua";

export interface ClusterNodes {
  /** The nodes that have SLURM's commands. */
  readonly submitting: readonly SlurmNode[];
  /** Those of them that run jobs. */
  readonly computing: readonly SlurmNode[];
}

/**
 * Makes sbatch, srun, salloc and scrontab request the architecture that they run on (docs/adr/0081). Call it after
 * `withSubmissions`. It changes nothing in a cluster of one architecture.
 */
export function withArchitectures(
  config: SlurmConfig,
  spec: Pick<SlurmClusterSpec, "partitions">,
  { submitting, computing }: ClusterNodes,
): SlurmConfig {
  if (new Set(submitting.map(architectureFeatureOf)).size < 2) return config;
  const hook = fill(ARCHITECTURE_HOOK, {
    architectures: luaSet(ARCHITECTURES.map((name) => MACHINE_NAMES[name])),
    partitions: spec.partitions.map((partition) => ({
      name: partition.name,
      architectures: luaSet(
        computing.filter((node) => partitionsOf(node, spec).includes(partition)).map(architectureFeatureOf),
      ),
    })),
    defaultPartition: defaultPartitionOf(spec.partitions)?.name ?? "",
    loanScript: LOAN_SCRIPT,
  });
  return withFile(config, SCRIPT, `${config.files[SCRIPT] ?? ""}\ndo${hook}end\n`);
}

function luaSet(names: readonly string[]): string {
  return [...new Set(names)]
    .toSorted()
    .map((name) => `${name} = true`)
    .join(", ");
}
