import { z } from "zod";
import { MpiNetworkStatus } from "./node-checks.ts";
import { LostJobs, SavedJobs } from "./submissions.ts";
import { Condition } from "../../resources/condition.ts";
import { listMap } from "../../resources/lists.ts";

const time = (description: string) => z.iso.datetime().meta({ description, format: "date-time" });

/** A position in the history of slurmctld's saved state, ordered by epoch and then by sequence number. */
export const ReplicaPosition = z.object({
  epoch: z.int().min(0).describe("Controller epoch in which the state was saved."),
  sequence: z.int().min(0).describe("Sequence number of the save within that epoch."),
});
export type ReplicaPosition = z.infer<typeof ReplicaPosition>;

const ActiveController = z.object({
  node: z
    .string()
    .max(63)
    .optional()
    .describe("ClusterNode that runs slurmctld in this epoch. Absent during an election."),
  address: z
    .string()
    .max(64)
    .optional()
    .describe("Mesh address of the controller. The name `slurmctl` resolves to it on every node."),
  epoch: z
    .int()
    .min(1)
    .describe("Controller epoch, which increases with each election. A higher epoch supersedes a lower one."),
  since: time("When this epoch started.").optional(),
});

const Replica = z.object({
  node: z.string().max(63).describe("ClusterNode that stores a replica of the controller's state."),
  address: z.string().max(64).optional().describe("Mesh address of the node."),
  promised: z
    .int()
    .min(0)
    .optional()
    .describe("The replica rejects controllers of earlier epochs than this."),
  position: ReplicaPosition.optional().describe("Position of the replica. Absent if the node has none yet."),
});

const Drain = z.object({
  node: z.string().max(63).describe("ClusterNode on which no new jobs should start."),
  reason: z
    .string()
    .max(256)
    .describe(
      "Reason shown by `sinfo -R`. The prefix `cluster-os:` marks drains that Cluster-OS undoes automatically.",
    ),
});

const NodeKeys = z.object({
  node: z.string().max(63).describe("ClusterNode."),
  current: z
    .int()
    .min(0)
    .optional()
    .describe("Generation of the key that signs on the node. Absent if it has none yet."),
  next: z.int().min(0).optional().describe("Generation of the key that is staged on the node."),
});

const count = (description: string) => z.int().min(0).describe(description);

export const SlurmClusterStatusSchema = z
  .object({
    activeController: ActiveController.optional().describe(
      "The active controller, as recorded in the Lease `slurm-NAME-controller`.",
    ),
    replicas: listMap(Replica, ["node"], 9, "Nodes that should store the controller's state."),
    nodes: z
      .object({
        total: count("Nodes in the SLURM cluster."),
        available: count("Nodes that accept jobs."),
        down: count("Nodes that SLURM does not reach, or took out of service itself."),
        drained: count("Nodes on which no new jobs start."),
      })
      .optional()
      .describe("Node counts, as reported by SLURM."),
    nodesText: z
      .string()
      .max(32)
      .optional()
      .describe("Available nodes out of all nodes as one string, for `kubectl get`."),
    jobs: z
      .object({
        running: count("Running jobs."),
        pending: count("Pending jobs."),
      })
      .optional()
      .describe("Job counts from the controller's last report."),
    savedJobs: SavedJobs.optional().describe("Which jobs are saved. Nodes use it to find lost jobs."),
    lostJobs: LostJobs.optional().describe(
      "Jobs of the last 30 days that were acknowledged, and lost when the controller failed.",
    ),
    keys: z
      .object({
        current: z.int().min(1).describe("Generation of the key in use."),
        next: z.int().min(2).optional().describe("Generation of the key that is being distributed."),
        switchAt: time("When all nodes switch to the next key. Absent until all nodes have it.").optional(),
        madeAt: time("When the current key was created.").optional(),
        nodes: listMap(NodeKeys, ["node"], 4096, "Key generations on each node."),
      })
      .optional()
      .describe("State of the keys that sign SLURM messages. Contains no key material."),
    config: z
      .object({
        hash: z.string().max(64).describe("Hash of the rendered configuration."),
        appliedHash: z
          .string()
          .max(64)
          .optional()
          .describe("Hash of the configuration that slurmctld is using."),
      })
      .optional()
      .describe("State of the SLURM configuration."),
    sharing: z.enum(["Pool", "Fixed"]).optional().describe("The sharing mode in effect."),
    schedulingGate: z
      .string()
      .max(64)
      .optional()
      .describe(
        "The gate that new pods with a priority get, and that slurm-operator removes. Only in a pool.",
      ),
    storageCaches: z
      .enum(["Scaled", "Minimal"])
      .optional()
      .describe("The mode of storage's caches in effect."),
    jobConfinement: z
      .object({
        mode: z.enum(["Enabled", "Disabled"]).describe("The mode in effect."),
        waitingFor: z.string().max(1024).optional().describe("What a requested change is waiting for."),
      })
      .optional()
      .describe("Whether each job is confined to its memory, cores and GPUs."),
    mpiNetwork: MpiNetworkStatus.optional().describe("Present while `spec.mpiNetwork` is Direct."),
    drains: listMap(
      Drain,
      ["node"],
      4096,
      "Nodes that should be drained, with reasons. node-agent on the controller's node applies them.",
    ),
    conditions: listMap(
      Condition,
      ["type"],
      16,
      "Conditions: Ready, ControllerAvailable, StateReplicated, FailoverReady, ConfigApplied, KeysSynced and, with the managed database, AccountingReady.",
    ),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("Generation of the spec that the operator last observed."),
  })
  .describe("Observed state of the SLURM cluster.");
export type SlurmClusterStatus = z.infer<typeof SlurmClusterStatusSchema>;
