import { readSlurmConfig, SlurmClusterSpecSchema } from "@cluster-os/api";
import type { SlurmSeen } from "./wish.ts";

/**
 * The device files that SLURM offers on a node that takes part in it. Undefined while the configuration has none of the node's
 * GPUs, which may only mean that they have not been reported yet.
 */
export function jobGpusOf({ cluster, config }: SlurmSeen, node: string): readonly string[] | undefined {
  const files = (readSlurmConfig(config)?.files["gres.conf"] ?? "")
    .split("\n")
    .filter((line) => line.startsWith(`NodeName=${node} `))
    .flatMap((line) => / Name=gpu File=(\S+)/.exec(line)?.[1] ?? []);
  const spec = SlurmClusterSpecSchema.safeParse(cluster?.spec).data;
  return files.length > 0 || spec?.resources.gpuPercent === 0 ? files : undefined;
}
