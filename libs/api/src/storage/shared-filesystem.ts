import { z } from "zod";
import { Condition } from "../resources/condition.ts";
import { boundedDuration } from "../resources/duration.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { patternString } from "../resources/rules.ts";
import { NodeLabelSelector } from "../slurm/schema/partition.ts";
import { DiskProblem } from "./disks.ts";
import { SHARED_FILESYSTEM_NAME } from "./names.ts";
import { StorageSize } from "./size.ts";
import { FileSnapshotSchedule } from "./snapshots.ts";

const NodeSize = patternString(
  /^([2-9]Gi|[1-9][0-9]{1,5}Gi|[1-9][0-9]{0,5}Ti)$/,
  8,
  "maxSizePerNode must be at least 2Gi, as a whole number with Gi or Ti, for example 200Gi",
);

export const SharedFilesystemSpec = z
  .object({
    disabled: z
      .boolean()
      .optional()
      .describe("Unmounts the file system and stops Ceph on every node. The data is kept."),
    sharePercent: z
      .int()
      .min(5)
      .max(90)
      .default(50)
      .describe(
        "Percentage of its disk that a node without a data partition reserves when it starts to store data. A fifth of the disk stays free.",
      ),
    maxSizePerNode: NodeSize.optional().describe(
      "Upper limit of the space that such a node reserves, for example 200Gi.",
    ),
    nodeSelector: NodeLabelSelector.optional().describe(
      "Only nodes whose ClusterNode has these labels store data. Every node mounts the file system.",
    ),
    defaultHomeQuota: StorageSize.optional().describe(
      "Quota of each home whose ClusterUser sets no `homeQuota`, for example 50Gi.",
    ),
    snapshots: FileSnapshotSchedule.optional().describe(
      "Scheduled snapshots of all files. New clusters have this field; `{}` turns them on in an upgraded one. Without it, none is taken or expires.",
    ),
    replaceAfter: boundedDuration(
      { leastS: 30 },
      "replaceAfter must be at least 30 seconds, in hours, minutes and seconds, for example 10m or 1h30m",
    )
      .default("10m")
      .describe(
        "How long a node must be down before other nodes take over its monitor and, if it fits, its data.",
      ),
  })
  .describe("Desired state of the file system.");
export type SharedFilesystemSpec = z.output<typeof SharedFilesystemSpec>;

export const SHARED_FILESYSTEM_DEFAULTS: SharedFilesystemSpec = SharedFilesystemSpec.parse({});

const NodeEntry = z.object({
  name: z.string().describe("Name of the node."),
  monitor: z.boolean().describe("Whether the node runs a Ceph monitor."),
  stores: z.boolean().describe("Whether the node stores data."),
  okToStop: z.boolean().describe("Whether the file system stays available if the node stops now."),
  drained: z
    .boolean()
    .optional()
    .describe("Whether the node is drained. No other storage node may stop then."),
  holdsLastCopy: z
    .boolean()
    .describe("Whether removing the node could lose data or the monitors' quorum. True if unknown."),
  message: z.string().optional().describe("What is happening to the node, or why it stores no data."),
});
export type SharedFilesystemNode = z.infer<typeof NodeEntry>;

export const SharedFilesystemStatus = z
  .object({
    fsid: z.string().optional().describe("ID of the Ceph cluster."),
    capacity: z.string().optional().describe("Space for files, after replication."),
    limitedBy: z
      .array(z.string())
      .optional()
      .describe(
        "The smallest nodes, if they keep larger ones from using their space. Run `cluster-os storage add-disk` on them.",
      ),
    used: z.string().optional().describe("Space used by files."),
    replicas: z.int().min(0).optional().describe("Number of replicas of each file."),
    hasUserFiles: z.boolean().optional().describe("Whether users have stored any files."),
    observedAt: z.iso.datetime().optional().meta({
      description: "When Ceph last reported its state.",
      format: "date-time",
    }),
    nodes: listMap(NodeEntry, ["name"], 256, "Nodes that store data, run a monitor or need attention."),
    diskProblems: z
      .array(DiskProblem.extend({ node: z.string().describe("Node that has the disk.") }))
      .optional()
      .describe("Storage disks that are slow or flapping."),
    conditions: listMap(
      Condition,
      ["type"],
      16,
      "Conditions: Ready, Redundant, NearFull, Healthy and DaemonsCurrent.",
    ),
    observedGeneration: z.int().min(0).optional().describe("Generation of the spec that was last observed."),
  })
  .describe("Observed state of the file system.");
export type SharedFilesystemStatus = z.infer<typeof SharedFilesystemStatus>;

export const SHARED_FILESYSTEM_CONDITIONS = [
  "Ready",
  "Redundant",
  "NearFull",
  "Healthy",
  "DaemonsCurrent",
] as const;
export type SharedFilesystemCondition = (typeof SHARED_FILESYSTEM_CONDITIONS)[number];

export const SharedFilesystem = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "SharedFilesystem",
  plural: "sharedfilesystems",
  singular: "sharedfilesystem",
  shortNames: ["sfs"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description: "The replicated file system behind /home, /shared and the default StorageClass.",
  spec: SharedFilesystemSpec,
  specDefault: SHARED_FILESYSTEM_DEFAULTS,
  status: SharedFilesystemStatus,
  rules: [
    {
      rule: `self.metadata.name == '${SHARED_FILESYSTEM_NAME}'`,
      message: `a cluster has one SharedFilesystem, and its name is ${SHARED_FILESYSTEM_NAME}`,
    },
  ],
  columns: [
    { name: "Capacity", type: "string", jsonPath: ".status.capacity", description: "Space for files." },
    { name: "Used", type: "string", jsonPath: ".status.used", description: "Space used by files." },
    {
      name: "Replicas",
      type: "integer",
      jsonPath: ".status.replicas",
      description: "Replicas of each file.",
    },
    {
      name: "Redundant",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Redundant")].status',
      description: "Whether every file has all its replicas, and at least two.",
    },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether the file system is available.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
    {
      name: "Message",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].message',
      description: "Details of the Ready condition.",
      isWide: true,
    },
  ],
  page: {
    introduction: [
      "There is one, `default`. workspace-operator creates it when the first node has the package `cluster-os-storage`.",
    ],
    sections: [
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [
          ["Ready", "the file system is available"],
          ["Redundant", "every file has all its replicas, and at least two"],
          ["Healthy", "Ceph reports no damaged data and no other error; its warnings are in the message"],
          ["NearFull", "little space is left: delete files, or add a disk or a node"],
          ["DaemonsCurrent", "no Ceph daemon is waiting to restart after an upgrade of its package"],
        ],
      },
      "workspace-operator writes the status.",
    ],
  },
} as const satisfies ResourceDefinition;

export const SHARED_FILESYSTEM_API_VERSION: string = apiVersionOf(SharedFilesystem);

/** A SharedFilesystem as stored in the API. */
export interface SharedFilesystemObject {
  readonly apiVersion: string;
  readonly kind: "SharedFilesystem";
  readonly metadata: ResourceMetadata;
  readonly spec?: Partial<SharedFilesystemSpec>;
  readonly status?: SharedFilesystemStatus;
}
