import { SLURM_HEALTH_PATH, SlurmHealthReport } from "@cluster-os/api";
import type { Host } from "../cluster/hosts.ts";
import { readFrom } from "../cluster/read.ts";

/** The result of node-agent's last health check; undefined on a node without SLURM. */
export async function readSlurmHealth(host: Host): Promise<SlurmHealthReport | undefined> {
  try {
    return SlurmHealthReport.parse(JSON.parse((await readFrom(host, ["cat", SLURM_HEALTH_PATH])) ?? ""));
  } catch {
    return undefined;
  }
}
