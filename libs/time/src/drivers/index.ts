/** The drivers for chrony on a real host. */
export { HostChrony } from "./host-chrony.ts";
export { canSetClock } from "./can-set-clock.ts";
export { readTracking } from "./read-tracking.ts";
export * from "./deprecated.ts";
