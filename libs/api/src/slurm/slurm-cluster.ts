import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { ROTATE_KEYS_ANNOTATION } from "./names.ts";
import { SLURM_CLUSTER_DEFAULTS, SlurmClusterSpecSchema } from "./schema/spec.ts";
import { SlurmClusterStatusSchema, type SlurmClusterStatus } from "./schema/status.ts";

/** The name of the one SlurmCluster. A node can belong to only one SLURM cluster. */
export const SLURM_CLUSTER_NAME = "default";

/** The conditions of a SlurmCluster. The operator writes all of them. */
export const SLURM_CLUSTER_CONDITIONS = [
  "Ready",
  "ControllerAvailable",
  "StateReplicated",
  "FailoverReady",
  "ConfigApplied",
  "KeysSynced",
] as const;
export type SlurmClusterCondition = (typeof SLURM_CLUSTER_CONDITIONS)[number];

const NAME_RULE = `there is one SlurmCluster, and its name is ${SLURM_CLUSTER_NAME}: a node can belong to only one SLURM cluster`;

export const SlurmCluster = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "SlurmCluster",
  plural: "slurmclusters",
  singular: "slurmcluster",
  shortNames: ["slurm", "sc"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description:
    "The SLURM cluster. It has no head node: the controller fails over to another node automatically.",
  spec: SlurmClusterSpecSchema,
  specDefault: SLURM_CLUSTER_DEFAULTS,
  status: SlurmClusterStatusSchema,
  rules: [
    {
      rule: `self.metadata.name == '${SLURM_CLUSTER_NAME}'`,
      message: NAME_RULE,
    },
  ],
  columns: [
    {
      name: "Controller",
      type: "string",
      jsonPath: ".status.activeController.node",
      description: "Node that runs slurmctld.",
    },
    {
      name: "Epoch",
      type: "integer",
      jsonPath: ".status.activeController.epoch",
      description: "Number of controller elections.",
    },
    {
      name: "Nodes",
      type: "string",
      jsonPath: ".status.nodesText",
      description: "Available nodes out of all nodes.",
    },
    { name: "Running", type: "integer", jsonPath: ".status.jobs.running", description: "Running jobs." },
    { name: "Pending", type: "integer", jsonPath: ".status.jobs.pending", description: "Pending jobs." },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether the cluster accepts and runs jobs.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
    {
      name: "Failover",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="FailoverReady")].status',
      description: "Whether another node could take over.",
      isWide: true,
    },
    {
      name: "Key",
      type: "integer",
      jsonPath: ".status.keys.current",
      description: "Generation of the key in use.",
      isWide: true,
    },
    {
      name: "Config",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="ConfigApplied")].status',
      description: "Whether the configuration is in use.",
      isWide: true,
    },
  ],
  page: {
    introduction: [
      `${NAME_RULE}. If none exists, slurm-operator creates one that includes ` +
        "every node. See the [example](../examples/slurmcluster.yaml).",
    ],
    sections: [
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [
          ["Ready", "a controller runs with the current configuration, and at least one node accepts jobs"],
          ["ControllerAvailable", "slurmctld runs on the node that was chosen for it"],
          ["StateReplicated", "a quorum of the replicas has all of the controller's saved state"],
          ["FailoverReady", "another node could take over now without losing saved state"],
          [
            "ConfigApplied",
            "slurmctld runs with the rendered configuration; if it rejects the configuration, the message has its error",
          ],
          ["KeysSynced", "every responding node has the current keys"],
        ],
      },
      "All are written by slurm-operator. There is no `phase`.",
      "## Annotations",
      {
        head: ["annotation", "meaning"],
        rows: [[`\`${ROTATE_KEYS_ANNOTATION}\``, "any new value rotates the keys immediately"]],
      },
    ],
  },
} as const satisfies ResourceDefinition;

export const SLURM_CLUSTER_API_VERSION: string = apiVersionOf(SlurmCluster);

/** A SlurmCluster as stored in the API. Parse its spec with {@link SlurmClusterSpecSchema}. */
export interface SlurmClusterObject {
  readonly apiVersion: string;
  readonly kind: "SlurmCluster";
  readonly metadata: ResourceMetadata;
  readonly spec?: unknown;
  readonly status?: SlurmClusterStatus;
}
