import { z } from "zod";
import { DirectoriesStatus, HomeStatus } from "./directories.ts";
import { AddedDiskStatus, DiskProblem } from "./disks.ts";
import { CephBinariesStatus, DaemonRestart } from "./binaries.ts";
import { FileSnapshotSchedule } from "./snapshots.ts";

// These values end up in ceph.conf, in keyrings and in arguments, so their shapes are strict.
const NodeName = z.string().regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/);
const Uuid = z.string().regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
const Bytes = z.int().min(0);

/** A cephx secret as `ceph-authtool --gen-print-key` prints it. */
export const CephKey = z.string().regex(/^[A-Za-z0-9+/]{38}==$/);

/** A node and its mesh address. */
export const StoragePeer = z.object({ name: NodeName, address: z.ipv4() });
export type StoragePeer = z.infer<typeof StoragePeer>;

const OsdIdentity = z.object({ uuid: Uuid, key: CephKey });

/**
 * A node as Ceph should know it. The key `client.node.<name>` exists exactly while `clientKey` is set, in every state:
 * a node that gives up its OSD keeps its mount.
 */
export const StorageMember = StoragePeer.extend({
  clientKey: CephKey.optional(),
  osd: OsdIdentity.optional(),
  /** The OSDs of its added disks, which share the key of `osd`. Only a new one is registered in Ceph. */
  disks: z.array(z.object({ uuid: Uuid, state: z.enum(["new", "active", "leaving"]) })).optional(),
  /** leaving and dead: move the data off its OSD, then purge it. revoked: also delete all its keys at once. */
  state: z.enum(["active", "leaving", "dead", "revoked"]),
});
export type StorageMember = z.infer<typeof StorageMember>;

/** The last run of `cluster-os recover --storage`. Monitors' stores from before it must never run again. */
export const StorageTakeover = z.object({
  /** Increases with each recovery. It is normally the time, in Unix seconds. */
  id: z.int().min(1),
  /** The monitor's store was rebuilt from OSDs, so it knows no earlier client. */
  isRebuilt: z.boolean(),
  /** The OSDs that this and earlier recoveries gave up. */
  lostOsds: z.array(Uuid),
});
export type StorageTakeover = z.infer<typeof StorageTakeover>;

/** The size of the metadata server's cache and of each OSD's, and the length of each placement group's log. */
export const StorageCaches = z.object({
  mdsMib: z.int().min(1),
  osdMib: z.int().min(1),
  logEntries: z.int().min(1),
});
export type StorageCaches = z.infer<typeof StorageCaches>;

/** The desired state of storage on one node. It contains keys. */
export const StorageNodeSpec = z.object({
  version: z.literal(1),
  fsid: Uuid,
  /** Increases with each change of membership. A node never goes back to a lower one, as after an etcd restore. */
  revision: z.int().min(0).optional(),
  takeover: StorageTakeover.optional(),
  /** Unmount and stop the daemons. The data stays. */
  disabled: z.literal(true).optional(),
  node: StoragePeer,
  /** The desired monitors. A manager and a metadata server run with each. */
  monitors: z.array(StoragePeer).min(1),
  /** The node that may create the Ceph cluster. Absent once any node has reported that it exists. */
  founder: NodeName.optional(),
  /** The key of `client.node.<name>`. */
  clientKey: CephKey,
  /** The `mon.` key. Monitors only. */
  monitorKey: CephKey.optional(),
  /** Absent: create no OSD. An existing OSD keeps running until Ceph has purged it. */
  osd: OsdIdentity.extend({ sharePercent: z.int().min(1).max(100), maxBytes: Bytes.optional() }).optional(),
  /** Monitors only. A node that is merely absent from this list is never removed from Ceph. */
  members: z.array(StorageMember).optional(),
  /** Monitors only. */
  snapshots: FileSnapshotSchedule.optional(),
  /** Monitors only. The nodes on which root may create and remove snapshots. */
  snapshotNodes: z.array(NodeName).optional(),
  /** Absent: the smallest sizes. */
  caches: StorageCaches.optional(),
  /** At most one node has it. */
  restart: DaemonRestart.optional(),
});
export type StorageNodeSpec = z.infer<typeof StorageNodeSpec>;

/** A monitor's recovery data, for an operator whose state is missing or outdated. */
export const StorageRecovery = z.object({
  fsid: Uuid,
  monitorKey: CephKey,
  desired: StorageNodeSpec.optional(),
});
export type StorageRecovery = z.infer<typeof StorageRecovery>;

export const StorageOsdReport = z.object({
  node: z.string().describe("Node that runs the OSD."),
  uuid: z.string().describe("UUID of the OSD."),
  id: z.int().min(0).describe("Number of the OSD in Ceph."),
  up: z.boolean().describe("Whether the OSD is running."),
  in: z.boolean().describe("Whether Ceph places data on the OSD."),
  okToStop: z.boolean().describe("Whether all data stays available if the OSD stops."),
  safeToDestroy: z.boolean().describe("Whether the OSD holds no data that Ceph still needs."),
});
export type StorageOsdReport = z.infer<typeof StorageOsdReport>;

export const StorageClusterReport = z.object({
  observedAt: z.iso.datetime().meta({ description: "When Ceph was queried.", format: "date-time" }),
  created: z.boolean().describe("Whether the file system exists."),
  available: z.boolean().describe("Whether the file system serves reads and writes."),
  health: z.string().describe("Ceph's health: HEALTH_OK, HEALTH_WARN or HEALTH_ERR."),
  damaged: z.boolean().optional().describe("True if Ceph has found corrupt or missing data."),
  messages: z.array(z.string()).describe("Ceph's health messages."),
  capacityBytes: Bytes.describe("Space for files, after replication."),
  usedBytes: Bytes.describe("Space used by files, counting each file once."),
  replicas: z.int().min(0).describe("Number of replicas that Ceph is configured to store."),
  redundant: z.boolean().describe("Whether all data has that many replicas, and at least two."),
  nearFull: z.boolean().describe("Whether an OSD is nearly full."),
  full: z.boolean().describe("Whether writes are rejected for lack of space."),
  quorum: z.array(z.string()).describe("Monitors in the quorum."),
  osds: z.array(StorageOsdReport).describe("All OSDs that Ceph knows."),
  removed: z
    .array(z.string())
    .describe("Leaving, dead and revoked members whose daemons and withdrawn keys are gone from Ceph."),
});
export type StorageClusterReport = z.infer<typeof StorageClusterReport>;

export const StorageMountState = z.enum(["Starting", "Mounted", "MountFailed", "Unavailable"]);
export type StorageMountState = z.infer<typeof StorageMountState>;

/** The node's open files on shared storage stopped working between these two times, in Unix seconds. */
export const StorageFilesLost = z.object({ workedAt: z.int(), failedAt: z.int() });
export type StorageFilesLost = z.infer<typeof StorageFilesLost>;

/** What storage-agent reports, and `status.storage` of a ClusterNode. */
export const StorageNodeStatus = z.object({
  fsid: z.string().optional().describe("ID of the Ceph cluster whose data is on this node's disks."),
  desired: z
    .object({
      fsid: z.string().describe("ID of the Ceph cluster."),
      revision: z.int().min(0).describe("Revision of the membership."),
      takeover: z.int().min(1).optional().describe("ID of the last `cluster-os recover --storage`."),
    })
    .optional()
    .describe("The desired state that is stored on the node. Set by node-agent."),
  stale: z
    .boolean()
    .optional()
    .describe("True if storage-agent is not reporting, so the other fields may be out of date."),
  monitor: z
    .enum(["Starting", "InQuorum", "OutOfQuorum"])
    .optional()
    .describe("State of the node's Ceph monitor. Absent if it has none."),
  osd: z
    .object({
      uuid: z.string().describe("UUID of the OSD."),
      id: z.int().min(0).optional().describe("Number of the OSD in Ceph."),
      state: z.string().describe("State of the OSD."),
      bytes: Bytes.describe("Size of the OSD."),
      device: z.enum(["partition", "file"]).describe("Where the OSD keeps its data."),
    })
    .optional()
    .describe("The node's Ceph storage daemon (OSD). Absent if it has none."),
  disks: z.array(AddedDiskStatus).optional().describe("Disks added with `cluster-os storage add-disk`."),
  diskProblems: z
    .array(DiskProblem)
    .optional()
    .describe("The node's storage disks that are slow or flapping."),
  ceph: CephBinariesStatus.optional().describe(
    "Ceph's installed version, and the daemons that must restart.",
  ),
  availableBytes: Bytes.optional().describe("Space that an OSD could get on this node."),
  mount: z
    .object({
      state: StorageMountState.describe(
        "MountFailed: a fault of this node. Unavailable: the file system itself is down.",
      ),
      client: z.enum(["kernel", "fuse"]).optional().describe("The CephFS client in use."),
      id: z.string().optional().describe("Changes with each new mount."),
      message: z.string().optional().describe("Why the file system is not mounted."),
    })
    .describe("The node's mount of the file system."),
  home: HomeStatus.optional().describe("Whether /home is local or shared."),
  directories: DirectoriesStatus.optional().describe("Homes and volumes in the file system."),
  cluster: StorageClusterReport.optional().describe("State of Ceph. Reported by the leading monitor only."),
  message: z.string().optional().describe("A problem that needs attention."),
});
export type StorageNodeStatus = z.infer<typeof StorageNodeStatus>;
