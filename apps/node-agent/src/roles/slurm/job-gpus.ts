import { configOf, specOf, type SlurmObjects } from "./objects.ts";

/**
 * Returns the device files that SLURM offers on a participating node. Undefined while the configuration has none of the node's
 * GPUs, which may only mean that they have not been reported yet.
 */
export function jobGpusOf({ cluster, config }: SlurmObjects, node: string): readonly string[] | undefined {
  const files = (configOf(config)?.files["gres.conf"] ?? "")
    .split("\n")
    .filter((line) => line.startsWith(`NodeName=${node} `))
    .flatMap((line) => / Name=gpu File=(\S+)/.exec(line)?.[1] ?? []);
  const spec = specOf(cluster);
  return files.length > 0 || spec?.resources.gpuPercent === 0 ? files : undefined;
}
