import type { SlurmConfig } from "@cluster-os/api";
import { summarise, type RegisteredNode } from "../command-output.ts";
import { parameterIn } from "../extend.ts";
import { withSubmitHooks } from "../job-submit.ts";
import { fill } from "../render.ts";
import { sharingOf } from "../sharing.ts";
import { DEFAULT_MEMORY_HOOKS } from "../templates/default-memory.ts";

/** A submit hook cannot query the nodes, so the controller's node-agent lists them here. Without the file, the hook does nothing. */
export const NODE_LIST_PATH = "/var/lib/slurm/nodes";

export function renderNodeList(nodes: readonly RegisteredNode[]): string {
  const lines = nodes.map((node) => {
    const { cpus, cores, memoryMib, features, gres = "" } = node.settings;
    const state = summarise([node]).available > 0 ? "up" : "down";
    return `${[node.name, state, cpus, cores?.threads ?? 1, memoryMib, features.join(), gres].join("|")}\n`;
  });
  return lines.join("");
}

/** Lowers the default memory of a large job that pods' loans would otherwise block (docs/adr/0063). */
export function withMemoryBesideLoans(config: SlurmConfig): SlurmConfig {
  const { files } = config;
  const defaultMib = Number(parameterIn(files, "DefMemPerCPU"));
  const runsLua = parameterIn(files, "JobSubmitPlugins")?.split(",").includes("lua") === true;
  const hasSiteScript = runsLua && !("job_submit.lua" in files);
  if (sharingOf(files) !== "Pool" || !(defaultMib > 0) || hasSiteScript) return config;
  return withSubmitHooks(config, fill(DEFAULT_MEMORY_HOOKS, { defaultMib, path: NODE_LIST_PATH }));
}
