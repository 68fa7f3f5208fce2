import { parseJson } from "@cluster-os/std";
import { z } from "zod";
import { plainLine } from "./cluster-node/node-product.ts";
import { unknownSince } from "./resources/condition.ts";

/** On the mesh address. They differ from the usual ports, which an administrator's own Prometheus and exporter may have. */
export const MONITORING_PORTS = { discovery: 8693, nodeExporter: 8691, prometheus: 8692 } as const;

/** Where bootstrap stores the {@link ClusterOverview} on every node. */
export const OVERVIEW_PATH = "/run/cluster-os/overview.json";
const OVERVIEW_LIFE_MS = 120_000;

/** Sanitized, because the text comes from another node and is printed on a terminal. */
const Line = z.string().transform((text) => plainLine(text, 600));

/** The cluster at a glance, for `status` and the status screen. A service that the cluster does not have is absent. */
export const ClusterOverview = z.object({
  /** Unix milliseconds. */
  at: z.number(),
  storage: Line.optional(),
  slurm: Line.optional(),
  hub: Line.optional(),
  /** Absent without shared storage. */
  backups: Line.optional(),
  /** The firing alerts, critical ones first. Absent while monitoring is off. */
  alerts: z.array(Line).optional(),
  /** Where alerts are sent. Absent if an older server wrote the overview. */
  receivers: z.array(Line).optional(),
});
export type ClusterOverview = z.infer<typeof ClusterOverview>;

/** Undefined if the text is unreadable or outdated. */
export function parseOverview(text: string | undefined, nowMs: number): ClusterOverview | undefined {
  const overview = parse(text);
  return overview && Math.abs(nowMs - overview.at) < OVERVIEW_LIFE_MS ? overview : undefined;
}

/** Like {@link parseOverview}, but the services of an outdated overview are listed as unknown. */
export function overviewToShow(text: string | undefined, nowMs: number): ClusterOverview | undefined {
  const current = parseOverview(text, nowMs);
  const old = current ? undefined : parse(text);
  if (old === undefined) return current;
  const unknown = unknownSince(old.at, "no server has reported");
  return {
    at: old.at,
    storage: old.storage && unknown,
    slurm: old.slurm && unknown,
    hub: old.hub && unknown,
    backups: old.backups && unknown,
  };
}

function parse(text: string | undefined): ClusterOverview | undefined {
  return parseJson(ClusterOverview, text);
}
