/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `FailedMember`. */
  type FailedMember as LostMember,
} from "./distribution.ts";
export {
  /** @deprecated Use `scalePodTimeouts`. */
  scalePodTimeouts as patientPods,
} from "./render/scale-pod-timeouts.ts";
