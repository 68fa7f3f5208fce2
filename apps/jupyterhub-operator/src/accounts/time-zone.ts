import { findCondition, type ClusterNodeObject } from "@cluster-os/api";

/** The time zone of notebook pods: that of most nodes that are Ready. */
export function commonTimeZone(nodes: readonly ClusterNodeObject[]): string | undefined {
  const zones = nodes.flatMap(({ status }) =>
    findCondition(status?.conditions, "Ready")?.status === "True" ? (status?.timeZone ?? []) : [],
  );
  const count = (zone: string): number => zones.filter((one) => one === zone).length;
  return [...new Set(zones)].sort((left, right) => count(right) - count(left))[0];
}
