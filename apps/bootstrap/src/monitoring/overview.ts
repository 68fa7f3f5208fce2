import {
  findCondition,
  unknownSince,
  type ClusterOverview,
  type Condition,
  type JupyterHubStatus,
  type SharedFilesystemStatus,
  type SlurmClusterStatus,
} from "@cluster-os/api";
import { compareText } from "@cluster-os/std";
import { z } from "zod";
import { HEARTBEAT_ALERT } from "./alerts/render.ts";

export interface Services {
  readonly storage?: SharedFilesystemStatus | undefined;
  readonly slurm?: SlurmClusterStatus | undefined;
  readonly hub?: JupyterHubStatus | undefined;
}

/** Reasons of the condition Ready for a service that the cluster is not meant to run. */
export const ABSENT_REASONS: readonly string[] = ["Disabled", "NotInstalled"];
/** The reason of the condition Ready after a server's test request has failed. */
export const NOT_RESPONDING = "NotResponding";

const MAX_ALERTS = 20;
const Texts = z.record(z.string(), z.string());
const Alerts = z.object({
  data: z.object({ alerts: z.array(z.object({ state: z.string(), labels: Texts, annotations: Texts })) }),
});

export function describeServices({ storage, slurm, hub }: Services): Pick<ClusterOverview, keyof Services> {
  const { nodes, jobs } = slurm ?? {};
  return {
    storage:
      storage &&
      line(storage.conditions, [
        storage.capacity && `${storage.used ?? "0"} of ${storage.capacity} used`,
        findCondition(storage.conditions, "Redundant")?.status === "True" ? "redundant" : "not redundant",
        findCondition(storage.conditions, "Healthy")?.status === "False" ? "unhealthy" : undefined,
      ]),
    slurm:
      slurm &&
      line(slurm.conditions, [
        nodes && `${nodes.available} of ${nodes.total} nodes available`,
        jobs && `jobs: ${jobs.running} running, ${jobs.pending} pending`,
      ]),
    hub: hub && line(hub.conditions, [`${hub.servers ?? 0} running`]),
  };
}

function line(conditions: readonly Condition[] | undefined, parts: readonly (string | undefined)[]): string {
  const ready = findCondition(conditions, "Ready");
  if (ready?.status === "Unknown") return unknownSince(ready.lastTransitionTime, ready.reason);
  if (ready?.reason === "NoQuorum") return "down; see cluster-os recover --storage";
  if (ready?.status !== "True") return `not ready (${ready?.reason ?? "starting"})`;
  return ["ready", ...parts].filter(Boolean).join(", ");
}

/** Reads Prometheus's /api/v1/alerts. */
export function describeAlerts(response: string): string[] {
  const lines = Alerts.parse(JSON.parse(response))
    .data.alerts.filter(({ state, labels }) => state === "firing" && labels["alertname"] !== HEARTBEAT_ALERT)
    .map(({ labels, annotations }) => ({
      rank: labels["severity"] === "critical" ? 0 : 1,
      text: `${labels["alertname"]}: ${annotations["summary"] ?? "firing"}`,
    }))
    .sort((left, right) => left.rank - right.rank || compareText(left.text, right.text))
    .map(({ text }) => text);
  const more = lines.length - MAX_ALERTS;
  return more > 0 ? [...lines.slice(0, MAX_ALERTS), `and ${more} more`] : lines;
}
