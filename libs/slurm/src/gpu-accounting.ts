import type { SlurmClusterSpec, SlurmConfig } from "@cluster-os/api";
import { hasDatabase } from "./database.ts";
import { parameterIn, withFile, withListItems } from "./extend.ts";

const PARAMETER = "AccountingStorageTRES";
const TRACKED = ["gres/gpu", "gres/shard"];

/** In fair share, an hour on a GPU counts as this many CPU hours. */
const GPU_WEIGHT = 16;

/** Records and bills the use of GPUs and shards (docs/adr/0092). Call it after the database was added. */
export function withGpuAccounting(
  config: SlurmConfig,
  { resources: { shardsPerGpu } }: Pick<SlurmClusterSpec, "resources">,
): SlurmConfig {
  const hasGpus = Object.values(config.nodes).some(({ gres }) => gres?.startsWith("gpu:"));
  if (!hasGpus || !hasDatabase(config.files)) return config;
  const shard = shardsPerGpu === undefined ? "" : `,GRES/shard=${GPU_WEIGHT / shardsPerGpu}`;
  const billed = (config.files["slurm.conf"] ?? "").replace(
    /^PartitionName=.*$/gm,
    `$& TRESBillingWeights=CPU=1,GRES/gpu=${GPU_WEIGHT}${shard}`,
  );
  return withListItems(withFile(config, "slurm.conf", billed), PARAMETER, TRACKED);
}

/** Returns whether slurmctld needs the GPUs' trackable resources, from the database or its cache, to load these files. */
export function tracksGpus(files: SlurmConfig["files"]): boolean {
  const tracked = parameterIn(files, PARAMETER)?.split(",") ?? [];
  return hasDatabase(files) && TRACKED.every((tres) => tracked.includes(tres));
}

/** slurm.conf without what slurmctld accepts only with a database. A site's own resources stay, so that they are checked. */
export function withoutGpuAccounting(files: SlurmConfig["files"]): string {
  const slurmConf = files["slurm.conf"] ?? "";
  if (!tracksGpus(files)) return slurmConf;
  const others = (parameterIn(files, PARAMETER)?.split(",") ?? []).filter((tres) => !TRACKED.includes(tres));
  return slurmConf
    .replace(new RegExp(`^${PARAMETER}=.*$`, "im"), `${PARAMETER}=${["cpu", ...others].join()}`)
    .replaceAll(/ TRESBillingWeights=\S+/g, "");
}
