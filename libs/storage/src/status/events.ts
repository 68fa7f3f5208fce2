import { findCondition, type Condition, type SharedFilesystemStatus } from "@cluster-os/api";
import type { PlacementEvent } from "../placement/placement.ts";

/** An event for each condition that changes, and for each node that turns out to be unable to store data. */
export function statusEvents(
  before: SharedFilesystemStatus | undefined,
  after: SharedFilesystemStatus,
): readonly PlacementEvent[] {
  const conditions = (after.conditions ?? []).flatMap(
    ({ type, status, reason, message }): PlacementEvent[] => {
      const previous = findCondition(before?.conditions, type)?.status ?? "Unknown";
      if (type === "DaemonsCurrent")
        return restartEvents(findCondition(before?.conditions, type), reason, message);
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

/** Restarts are routine, so only their end and their failure are events. */
function restartEvents(previous: Condition | undefined, reason: string, note: string): PlacementEvent[] {
  if (previous?.reason === reason) return [];
  if (reason === "Stuck") return [{ type: "Warning", reason: "DaemonRestartStuck", note }];
  const hasFinished = reason === "Current" && previous?.status === "False";
  return hasFinished ? [{ type: "Normal", reason: "DaemonsRestarted", note }] : [];
}
