/** Decisions about a mount: whose fault it is when it does not work, and when to replace it. */
import type { StorageMountState } from "@cluster-os/api";
import { Timeouts } from "@cluster-os/std";

/** The result of a `stat` of the mount point. "disconnected" is a FUSE mount whose process is gone. */
export type MountProbe = "ok" | "hanging" | "error" | "disconnected";

/** A failover stalls every client for some seconds. That is not worth a report. */
export const STALL_MS = 15_000;
/** Longer than Ceph needs to notice a dead daemon, and than an evicted client needs to reconnect. */
export const OWN_FAULT_MS = 45_000;
/** Replacing a mount loses its open files, so a mount that only hangs gets more time. */
export const HANG_LIMIT_MS = 120_000;
export const MOUNT_ATTEMPTS = 3;

export interface MountFailure {
  readonly probe: Exclude<MountProbe, "ok">;
  readonly brokenForMs: number;
  /** How much of that time, up to now, Ceph has been serving or has been rejecting this node's key. */
  readonly unexplainedForMs: number;
  /** The timeout scale. */
  readonly patience: number;
}

export interface MountDecision {
  /** Undefined: report the same as before. */
  readonly state: StorageMountState | undefined;
  readonly replace: boolean;
}

export function evaluateBrokenMount({
  probe,
  brokenForMs,
  unexplainedForMs,
  patience,
}: MountFailure): MountDecision {
  const timeouts = new Timeouts(patience);
  if (probe === "disconnected") return { state: "MountFailed", replace: true };
  if (unexplainedForMs >= timeouts.ms(OWN_FAULT_MS))
    return {
      state: "MountFailed",
      replace: probe === "error" || unexplainedForMs >= timeouts.ms(HANG_LIMIT_MS),
    };
  return { state: brokenForMs >= timeouts.ms(STALL_MS) ? "Unavailable" : undefined, replace: false };
}

/** @param failures the mount attempts in a row that failed although Ceph was serving */
export function stateWhileUnmounted(wasEverMounted: boolean, failures: number): StorageMountState {
  if (failures >= MOUNT_ATTEMPTS) return "MountFailed";
  return wasEverMounted ? "Unavailable" : "Starting";
}

/** The file system type of the topmost mount at `path`, in the text of /proc/self/mountinfo. */
export function mountTypeAt(mountinfo: string, path: string): string | undefined {
  const line = mountinfo.split("\n").findLast((candidate) => candidate.split(" ")[4] === path);
  return line?.split(" - ")[1]?.split(" ")[0];
}
