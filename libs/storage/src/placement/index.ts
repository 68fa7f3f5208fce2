export { storageNodeOf, type StorageNode } from "./node.ts";
export { mayReplaceDesired, nodeSpecsOf, withCaches } from "./node-specs.ts";
export { newestReport } from "./observations.ts";
export type { Placement, PlacementEvent, PlacementInput, PlacementWait } from "./placement.ts";
export { planPlacement } from "./plan.ts";
export { PlacementState } from "./state.ts";
export { NO_TIMERS, type Timers } from "./timers.ts";
