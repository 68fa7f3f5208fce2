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

export function withFile(config: SlurmConfig, name: string, text: string): SlurmConfig {
  const files = { ...config.files, [name]: text };
  return { ...config, hash: hashOfFiles(files), files };
}

function lineOf(parameter: string): RegExp {
  return new RegExp(`^${parameter}=(.*)$`, "im");
}

/** Returns the value of a parameter in slurm.conf. */
export function parameterIn(files: SlurmConfig["files"], name: string): string | undefined {
  return lineOf(name).exec(files["slurm.conf"] ?? "")?.[1];
}

/** Adds items to a comma-separated parameter, and keeps those that it has. */
export function withListItems(config: SlurmConfig, name: string, items: readonly string[]): SlurmConfig {
  const present = parameterIn(config.files, name)?.split(",");
  const line = `${name}=${[...new Set([...(present ?? []), ...items])].join()}`;
  if (present === undefined) return extendConfig(config, [line]);
  return withFile(
    config,
    "slurm.conf",
    (config.files["slurm.conf"] ?? "").replace(lineOf(name), () => line),
  );
}
