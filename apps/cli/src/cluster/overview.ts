import { OVERVIEW_PATH, overviewToShow, type ClusterOverview } from "@cluster-os/api";
import type { Host } from "./hosts.ts";
import { readFrom } from "./read.ts";

export async function readOverview(
  host: Host | undefined,
  nowMs: number,
): Promise<ClusterOverview | undefined> {
  return overviewToShow(host && (await readFrom(host, ["cat", OVERVIEW_PATH])), nowMs);
}

/** The lines of `cluster-os status` about SLURM, backups and alerts. Storage and JupyterHub have sections of their own. */
export async function describeOverview(host: Host | undefined, nowMs: number): Promise<string> {
  const { slurm, backups, alerts, receivers } = (await readOverview(host, nowMs)) ?? {};
  return [
    slurm === undefined ? "" : `SLURM: ${slurm}\n`,
    backups === undefined ? "" : `Backups: ${backups}\n`,
    alerts === undefined ? "" : `Alerts:${alerts.length === 0 ? " none" : ""}\n`,
    ...(alerts ?? []).map((alert) => `  ${alert}\n`),
    receivers?.every((name) => name === "heartbeat")
      ? "Alerts are not sent to anyone; run `cluster-os alerts setup`\n"
      : "",
  ].join("");
}
