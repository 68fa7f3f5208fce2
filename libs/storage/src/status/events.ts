import { findCondition, type SharedFilesystemStatus } from "@cluster-os/api";
import type { PlacementEvent } from "../placement/placement.ts";

/** An event for each condition that changes, and for each node that turns out to be unable to store data. */
export function statusEvents(
  before: SharedFilesystemStatus | undefined,
  after: SharedFilesystemStatus,
): readonly PlacementEvent[] {
  const conditions = (after.conditions ?? []).flatMap(
    ({ type, status, reason, message }): PlacementEvent[] => {
      const previous = findCondition(before?.conditions, type)?.status ?? "Unknown";
      if (previous === status || (status === "Unknown" && type !== "Ready")) return [];
      const isBad = type === "NearFull" ? status === "True" : previous === "True";
      return [{ type: isBad ? "Warning" : "Normal", reason, note: `${type} is ${status}: ${message}` }];
    },
  );
  const nodes = (after.nodes ?? [])
    .filter(
      ({ name, stores, monitor }) =>
        !stores && !monitor && !before?.nodes?.some((node) => node.name === name),
    )
    .map(({ name, message = "" }): PlacementEvent => ({
      type: "Warning",
      reason: "NodeNotStoring",
      note: `${name} ${message}`,
    }));
  return [...conditions, ...nodes];
}
