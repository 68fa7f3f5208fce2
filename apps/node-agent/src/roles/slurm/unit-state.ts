/** systemd's words, as far as they matter here. */
export type UnitState = "active" | "activating" | "deactivating" | "inactive" | "failed";

/** It runs, or is about to. */
export function isUp(state: UnitState): boolean {
  return state === "active" || state === "activating";
}
