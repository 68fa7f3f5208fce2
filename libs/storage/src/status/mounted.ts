import { STORAGE_MOUNTED_CONDITION, type Condition, type StorageNodeStatus } from "@cluster-os/api";

export type MountedCondition = Pick<Condition, "type" | "status" | "reason" | "message">;

export interface MountObserved {
  /** storage-agent's last report since the node booted. */
  readonly report: StorageNodeStatus | undefined;
  readonly isStale: boolean;
  /** The node has switched to the shared /home at some time, so it has no local homes to fall back on. */
  readonly hasSwitched: boolean;
}

const NOT_REPORTING = "storage-agent is not reporting; see `journalctl -u cluster-os-storage`";

/** The condition StorageMounted of a node on which storage is not disabled. */
export function mountedCondition({ report, isStale, hasSwitched }: MountObserved): MountedCondition {
  const type = STORAGE_MOUNTED_CONDITION;
  const no = (reason: string, message: string): MountedCondition => ({
    type,
    status: "False",
    reason,
    message,
  });
  if (!report) return no(hasSwitched ? "MountFailed" : "Starting", NOT_REPORTING);
  const { mount, home } = report;
  if (mount.state === "Mounted" && home?.state === "Shared") {
    // Mounts outlive storage-agent, so a missing report alone takes no node out of service.
    return isStale
      ? { type, status: "Unknown", reason: "NotReporting", message: NOT_REPORTING }
      : {
          type,
          status: "True",
          reason: "Mounted",
          message: "/home and /shared are on the shared file system",
        };
  }
  const detail = isStale
    ? NOT_REPORTING
    : ((mount.state === "Mounted" ? undefined : mount.message) ?? home?.message);
  if (mount.state === "MountFailed")
    return no("MountFailed", detail ?? "cannot mount the shared file system");
  const usesLocalHomes = !hasSwitched && home?.state !== "Shared" && home?.state !== "Unmounted";
  if (usesLocalHomes)
    return no("Starting", detail ?? "the node uses local homes until the shared ones are ready");
  if (mount.state !== "Mounted" && !isStale)
    return no("Unavailable", detail ?? "the shared file system is not available");
  return no("MountFailed", detail ?? "the shared /home is not mounted yet");
}
