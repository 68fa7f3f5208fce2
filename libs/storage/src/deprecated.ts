/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `MountFailure`. */
  type MountFailure as MountTrouble,
  /** @deprecated Use `MountDecision`. */
  type MountDecision as MountVerdict,
  /** @deprecated Use `evaluateBrokenMount`. */
  evaluateBrokenMount as judgeBrokenMount,
} from "./ceph/local-mount.ts";
export {
  /** @deprecated Use `OsdDisposition`. */
  type OsdDisposition as OsdFate,
} from "./ceph/osds.ts";
export {
  /** @deprecated Use `JOIN_SLOT_MS`. */
  JOIN_SLOT_MS as JOIN_TURN_MS,
  /** @deprecated Use `mayJoinNow`. */
  mayJoinNow as isTurnToJoin,
} from "./ceph/plan-monitors.ts";
export {
  /** @deprecated Use `replicasFor`. */
  replicasFor as copiesFor,
} from "./ceph/plan-pools.ts";
