import type { SlurmConfig } from "@cluster-os/api";
import { hashOfFiles } from "./render.ts";

/** Appends a section to slurm.conf, and adds files beside it. */
export function extendConfig(
  config: SlurmConfig,
  lines: readonly string[],
  added: SlurmConfig["files"] = {},
): SlurmConfig {
  const slurmConf = [config.files["slurm.conf"] ?? "", ...lines, ""].join("\n");
  const files = { ...config.files, ...added, "slurm.conf": slurmConf };
  return { ...config, hash: hashOfFiles(files), files };
}
