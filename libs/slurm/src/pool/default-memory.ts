import type { SlurmConfig } from "@cluster-os/api";
import { summarise, type RegisteredNode } from "../command-output.ts";
import { parameterIn } from "../extend.ts";
import { hasSiteScript, withSubmitHooks } from "../job-submit.ts";
import { fill } from "../render.ts";
import { sharingOf } from "../sharing.ts";
import { DEFAULT_MEMORY_HOOKS } from "../templates/default-memory.ts";
import { TMP_HOOKS } from "../templates/job-submit.ts";

/** A submit hook cannot query the nodes, so the controller's node-agent lists them here. Without the file, the hook does nothing. */
export const NODE_LIST_PATH = "/var/lib/slurm/nodes";

const NO_TMP_DISK = "without TmpDisk";

export function renderNodeList(nodes: readonly RegisteredNode[]): string {
  const lines = nodes.map((node) => {
    const { cpus, cores, memoryMib, features, gres = "" } = node.settings;
    const state = summarise([node]).available > 0 ? "up" : "down";
    return `${[node.name, state, cpus, cores?.threads ?? 1, memoryMib, features.join(), gres].join("|")}\n`;
  });
  const lacksTmpDisk = nodes.some(({ settings }) => settings.tmpDiskMib === undefined);
  return lines.join("") + (lacksTmpDisk ? `${NO_TMP_DISK}\n` : "");
}

/** Lowers the default memory of a large job that pods' loans would otherwise block (docs/adr/0063). */
export function withMemoryBesideLoans(config: SlurmConfig): SlurmConfig {
  const { files } = config;
  const defaultMib = Number(parameterIn(files, "DefMemPerCPU"));
  if (sharingOf(files) !== "Pool" || !(defaultMib > 0) || hasSiteScript(config)) return config;
  return withSubmitHooks(config, fill(DEFAULT_MEMORY_HOOKS, { defaultMib, path: NODE_LIST_PATH }));
}

/** Ignores --tmp while a node has no TmpDisk, as after an upgrade. SLURM would refuse the job, or keep it off that node. */
export function withTmpFallback(config: SlurmConfig): SlurmConfig {
  if (hasSiteScript(config)) return config;
  return withSubmitHooks(config, fill(TMP_HOOKS, { path: NODE_LIST_PATH, marker: NO_TMP_DISK }));
}
