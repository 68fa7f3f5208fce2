/** The name of the one SharedFilesystem. */
export const SHARED_FILESYSTEM_NAME = "default";

/** The name of the file system in Ceph. */
export const CEPH_FILESYSTEM_NAME = "home";

/** The Node label that pods select to run only where the shared file system is mounted, and its value. */
export const STORAGE_LABEL = "cluster-os.dev/storage";
export const STORAGE_LABEL_VALUE = "mounted";

/** The role, in a ClusterNode's spec and status, of a node that stores data. */
export const STORAGE_ROLE = "storage";

/** The ClusterNode condition that reports whether the node uses the shared /home. */
export const STORAGE_MOUNTED_CONDITION = "StorageMounted";

/** Annotation of the SharedFilesystem: create the file system although an unreachable node may hold an earlier one. */
export const STORAGE_SKIP_WAIT_ANNOTATION = "cluster-os.dev/create-without-waiting";

/** Annotation of the SharedFilesystem, as NODE/ID: accept the recovery on a node that was not a monitor. */
export const STORAGE_TAKEOVER_ANNOTATION = "cluster-os.dev/accept-recovery";

/** The program whose presence shows that the package cluster-os-storage is installed. */
export const STORAGE_AGENT_PATH = "/usr/lib/cluster-os/storage-agent.js";

/** Waits for this node's unwritten data to reach Ceph, for as long as that makes progress. */
export const STORAGE_FLUSH_PROGRAM = "/usr/lib/cluster-os/libexec/storage-flush";

export const STORAGE_STATE_DIRECTORY = "/var/lib/cluster-os-storage";
export const STORAGE_RUN_DIRECTORY = "/run/cluster-os-storage";

/** Where the root of the file system is mounted. */
export const STORAGE_MOUNT_POINT = "/srv/cluster-os";

/** Put it before a command that root runs on shared storage, where any node can create links. */
export const WITHOUT_SHARED_LINKS = [
  "/usr/lib/cluster-os/libexec/without-links",
  STORAGE_MOUNT_POINT,
] as const;

/** A StorageNodeSpec as JSON (0600). node-agent writes it, storage-agent reads it. */
export const STORAGE_DESIRED_PATH = `${STORAGE_STATE_DIRECTORY}/desired.json`;

/** The `mon.` key in base64 (0600), on monitors. storage-agent writes it. */
export const STORAGE_MONITOR_KEY_PATH = `${STORAGE_STATE_DIRECTORY}/monitor.key`;

/** A StorageNodeStatus as JSON. storage-agent replaces it at least every 10 seconds, changed or not. */
export const STORAGE_REPORT_PATH = `${STORAGE_RUN_DIRECTORY}/report.json`;

/** A StorageFilesLost as JSON, absent if nothing was lost since the boot. storage-agent writes it, node-agent reads it. */
export const STORAGE_FILES_LOST_NAME = "files-lost.json";
export const STORAGE_FILES_LOST_PATH = `${STORAGE_RUN_DIRECTORY}/${STORAGE_FILES_LOST_NAME}`;

/** The Secret in which the operator keeps the membership and all keys. */
export const STORAGE_STATE_SECRET = "storage-state";

/** The one entry of every storage Secret. Its value is JSON. */
export const STORAGE_SECRET_ENTRY = "data.json";

/** The Secret with a node's StorageNodeSpec. Only that node's agent may read it. */
export function storageNodeSecretName(nodeName: string): string {
  return `storage-node-${nodeName}`;
}

/** The Secret that the operator creates empty to request a StorageRecovery from a monitor. */
export function storageRecoverySecretName(nodeName: string): string {
  return `storage-recovery-${nodeName}`;
}
