import type { UnitState } from "@cluster-os/host";

/** Whether a unit runs or is starting. */
export function isUp(state: UnitState): boolean {
  return state === "active" || state === "activating";
}
