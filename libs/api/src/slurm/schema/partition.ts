import { z } from "zod";
import { matching, withRules, patternString } from "../../resources/rules.ts";

/** SLURM's time format: minutes, colon-separated fields, days and hours, or UNLIMITED. */
const SLURM_TIME =
  /^(UNLIMITED|[0-9]{1,7}|[0-9]{1,5}:[0-5][0-9](:[0-5][0-9])?|[0-9]{1,4}-[0-9]{1,2}(:[0-5][0-9]){0,2})$/;
const TIME_MESSAGE =
  "a time must be UNLIMITED, minutes (90), hours:minutes:seconds (1:30:00) or days-hours (2-12)";

/** Name of a ClusterNode. */
export const NodeNameText = patternString(
  /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
  63,
  "a node name must be as shown by `kubectl get clusternodes`, for example n-mfzwizltoq",
);

/** Selects nodes by the labels of their ClusterNodes. */
export const NodeLabelSelector = withRules(
  z.record(z.string(), z.string().max(63)).meta({ maxProperties: 16 }),
  [
    {
      cel: 'self.all(name, name.matches(r"^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$"))',
      holds: (labels) =>
        Object.keys(labels).every((name) =>
          /^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/.test(
            name,
          ),
        ),
      message: "a label's name has up to 63 letters, digits and -_. with an optional domain prefix and slash",
    },
  ],
);

const PARTITION_NAME = /^[A-Za-z][A-Za-z0-9_-]{0,31}$/;

const PartitionName = withRules(z.string().min(1).max(32), [
  matching(
    PARTITION_NAME,
    "a partition name must start with a letter and have up to 32 letters, digits, _ and -",
  ),
  {
    cel: "self.lowerAscii() != 'default'",
    holds: (name) => name.toLowerCase() !== "default",
    message: "DEFAULT is reserved in slurm.conf and cannot be a partition name",
  },
]);

export const Partition = withRules(
  z.object({
    name: PartitionName.describe("Name of the partition, as used with `--partition`."),
    default: z
      .boolean()
      .default(false)
      .describe(
        "Whether jobs that specify no partition use this one. If no partition sets it, the first is the default.",
      ),
    nodes: z
      .array(NodeNameText)
      .min(1)
      .max(1024)
      .optional()
      .meta({ description: "Nodes of the partition, by name.", "x-kubernetes-list-type": "set" }),
    nodeLabels: NodeLabelSelector.optional().describe(
      "Selects the nodes by the labels in their ClusterNode spec. A node must have all of these labels. Without this field and `nodes`, the partition has all nodes.",
    ),
    maxTime: patternString(SLURM_TIME, 16, TIME_MESSAGE)
      .default("UNLIMITED")
      .describe("Maximum time limit that a job may request."),
    defaultTime: patternString(SLURM_TIME, 16, TIME_MESSAGE)
      .optional()
      .describe(
        "Time limit of a job that requests none. Defaults to `maxTime`, but to at most one day with `sharing: Pool`.",
      ),
    maxNodes: z.int().min(1).max(65_533).optional().describe("Maximum number of nodes per job."),
    priorityTier: z
      .int()
      .min(1)
      .max(65_533)
      .default(1)
      .describe("Jobs in partitions with a higher tier are scheduled first."),
    exclusive: z.boolean().default(false).describe("Whether a job has its nodes for itself."),
    state: z
      .enum(["Up", "Down", "Drain", "Inactive"])
      .default("Up")
      .describe(
        "Up: jobs are accepted and started. Down: jobs are accepted but not started. Drain: new jobs are rejected, and pending jobs start. Inactive: jobs are neither accepted nor started.",
      ),
  }),
  [
    {
      cel: "!(has(self.nodes) && has(self.nodeLabels))",
      holds: ({ nodes, nodeLabels }) => nodes === undefined || nodeLabels === undefined,
      message: "set nodes or nodeLabels, not both",
    },
  ],
);
export type Partition = z.output<typeof Partition>;

export const Partitions = withRules(
  z
    .array(Partition)
    .min(1)
    .max(32)
    .default([
      { name: "all", default: true, maxTime: "UNLIMITED", priorityTier: 1, exclusive: false, state: "Up" },
    ]),
  [
    {
      cel: "self.filter(partition, partition.default).size() <= 1",
      holds: (partitions) => partitions.filter((partition) => partition.default).length <= 1,
      message: "at most one partition can be the default",
    },
    {
      cel: "self.all(one, self.exists_one(other, other.name.lowerAscii() == one.name.lowerAscii()))",
      holds: (partitions) =>
        new Set(partitions.map(({ name }) => name.toLowerCase())).size === partitions.length,
      message: "partition names must be unique, ignoring case",
    },
  ],
);
