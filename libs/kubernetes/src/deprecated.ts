/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `FailedMember`. */
  type FailedMember as LostMember,
} from "./distribution.ts";
export {
  /** @deprecated Use `scalePodTimeouts`. */
  scalePodTimeouts as patientPods,
  /** @deprecated Use `TIMEOUT_SCALE_VARIABLE`. */
  TIMEOUT_SCALE_VARIABLE as PATIENCE_VARIABLE,
} from "./render/scale-pod-timeouts.ts";
export {
  /** @deprecated Use `UpgradeComponent`. */
  type UpgradeComponent as UpgradePart,
} from "./distribution.ts";
