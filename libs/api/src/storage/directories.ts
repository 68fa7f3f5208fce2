/** The directories of the shared file system: which ones should exist, and what the nodes report about them. */
import { z } from "zod";
import { listMap } from "../resources/lists.ts";

/** Name of the ConfigMap, in the namespace cluster-os, that lists the desired directories. */
export const DIRECTORIES_CONFIG_MAP = "storage-directories";

/** The key in that ConfigMap whose value is a `DirectoriesSpec` in JSON. */
export const DIRECTORIES_KEY = "directories.json";

/** Where node-agent stores that value, unchanged, for storage-agent. */
export const DIRECTORIES_FILE = "/var/lib/cluster-os-storage/directories.json";

/** Exists once a node has switched to the shared /home. From then on the node creates no local homes. */
export const SHARED_HOME_FILE = "/var/lib/cluster-os-storage/shared-home";

/** Exists while a node switches to the shared /home. Job steps wait, and no local home is created meanwhile. */
export const HOME_SWITCH_FILE = "/run/cluster-os-storage/hold-jobs";

/** The directory, on every node, that holds one subdirectory for each PersistentVolume. */
export const VOLUMES_DIRECTORY = "/srv/cluster-os/volumes";

/** The most homes, and the most volumes, that the ConfigMap and a node's status can hold. */
export const MAX_DIRECTORIES = 2048;

/** One path component that is neither hidden nor an option. */
const DirectoryName = z
  .string()
  .max(63)
  .regex(/^[a-z_][a-z0-9_.-]*$/);

const Bytes = z.int().min(0);

export const DirectoriesSpec = z.object({
  version: z.literal(1),
  /** A home without `quotaBytes` has no quota. A home that is not listed is left as it is. */
  homes: z.array(z.object({ name: DirectoryName, uid: z.int().min(1), quotaBytes: Bytes.optional() })),
  /** The project folders in /shared. One that is not listed is left as it is. */
  groups: z
    .array(z.object({ name: DirectoryName, gid: z.int().min(1), quotaBytes: Bytes.optional() }))
    .optional(),
  /** A volume that is not listed is left as it is. */
  volumes: z.array(z.object({ name: DirectoryName, quotaBytes: Bytes })),
  /** The volumes whose directories are to be deleted with all their files. */
  removeVolumes: z.array(DirectoryName),
});
export type DirectoriesSpec = z.output<typeof DirectoriesSpec>;

const DirectoryStatus = z.object({
  name: z.string().max(63).describe("Name of the user, the group or the PersistentVolume."),
  usedBytes: Bytes.optional().describe("Total size of the files. Absent if the directory does not exist."),
  quotaBytes: Bytes.optional().describe("The quota in force. Absent if there is none."),
  message: z.string().max(256).optional().describe("Why the directory is not in the desired state."),
});
export type DirectoryStatus = z.output<typeof DirectoryStatus>;

export const DirectoriesStatus = z
  .object({
    observedAt: z.iso.datetime().meta({ description: "Time of this report.", format: "date-time" }),
    hasUserFiles: z
      .boolean()
      .describe("Whether there is any file in a home, a volume or /shared, apart from copies of /etc/skel."),
    homes: listMap(DirectoryStatus, ["name"], MAX_DIRECTORIES, "The home directories."),
    groups: listMap(DirectoryStatus, ["name"], MAX_DIRECTORIES, "The project folders of groups."),
    volumes: listMap(DirectoryStatus, ["name"], MAX_DIRECTORIES, "The directories of PersistentVolumes."),
    removedVolumes: z
      .array(z.string().max(63))
      .max(MAX_DIRECTORIES)
      .optional()
      .describe("Volumes whose deletion was requested and whose directories are gone."),
    message: z.string().max(1024).optional().describe("Why the directories could not be reconciled."),
  })
  .describe("Homes and volumes in the shared file system. Reported only by the node that leads Ceph.");
export type DirectoriesStatus = z.output<typeof DirectoriesStatus>;

export const HomeStatus = z
  .object({
    state: z
      .enum(["Local", "Waiting", "Copying", "Shared", "Unmounted"])
      .describe(
        "Local: the node uses local homes. Waiting: the switch to the shared /home is held up. Copying: local homes are being copied. Shared: the shared /home is in use. Unmounted: the node has switched, but the shared /home is not mounted.",
      ),
    message: z.string().max(1024).optional().describe("What the node is doing or waiting for."),
    remountedAt: z.iso.datetime().optional().meta({
      description:
        "When the node last replaced its mount since it booted. Pods that used the previous mount are deleted.",
      format: "date-time",
    }),
  })
  .describe("Which /home the node uses.");
export type HomeStatus = z.output<typeof HomeStatus>;

/** The part of a ClusterNode that may hold a report on the directories. */
export interface DirectoriesReporter {
  readonly status?:
    { readonly storage?: { readonly directories?: DirectoriesStatus | undefined } | undefined } | undefined;
}

/** Returns the newest report. A former leader that is powered off still shows its last one. */
export function directoriesOf(nodes: Iterable<DirectoriesReporter>): DirectoriesStatus | undefined {
  let newest: DirectoriesStatus | undefined;
  for (const node of nodes) {
    const report = node.status?.storage?.directories;
    if (report === undefined) continue;
    if (newest === undefined || Date.parse(report.observedAt) > Date.parse(newest.observedAt))
      newest = report;
  }
  return newest;
}

/** Returns the size of a user's shared home in bytes, or undefined if no node reports that it exists. */
export function homeUsageOf(nodes: Iterable<DirectoriesReporter>, userName: string): number | undefined {
  return directoriesOf(nodes)?.homes?.find(({ name }) => name === userName)?.usedBytes;
}
