import { z } from "zod";
import { Condition } from "../resources/condition.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { withRules } from "../resources/rules.ts";
import { StorageSize } from "../storage/size.ts";
import { LAST_UID, Uid } from "./fields.ts";
import { GROUP_NAME_RULES } from "./group-fields.ts";

export const ClusterGroupSpecSchema = withRules(
  z.object({
    gid: Uid.optional().describe(
      "GID on every node, for example to match an NFS server's. Default: the GID that this name had before, or else an unused one from 10000. Immutable.",
    ),
    quota: StorageSize.optional().describe("Size limit of the project folder. Default: none."),
  }),
  [
    {
      cel: "has(self.gid) == has(oldSelf.gid) && (!has(self.gid) || self.gid == oldSelf.gid)",
      message: "gid cannot be added, changed or removed, because the group's files are owned by it",
    },
  ],
);
export type ClusterGroupSpec = z.output<typeof ClusterGroupSpecSchema>;

const ClusterGroupStatusSchema = z
  .object({
    gid: Uid.optional().describe("The GID on every node. No other name ever gets it."),
    members: z
      .array(z.string().max(31))
      .max(LAST_UID)
      .optional()
      .describe("Login names of the users whose `spec.groups` lists this group."),
    directory: z.string().max(64).optional().describe("The project folder, while a node reports it."),
    usage: z.string().max(32).optional().describe("Size of the project folder, for example 1.5Gi."),
    conditions: listMap(Condition, ["type"], 4, "If Ready is False, its message gives the cause."),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("Generation of the spec that the operator last observed."),
  })
  .describe("The observed state of the group.");
export type ClusterGroupStatus = z.output<typeof ClusterGroupStatusSchema>;

const READY = '.status.conditions[?(@.type=="Ready")]';

export const ClusterGroup = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "ClusterGroup",
  plural: "clustergroups",
  singular: "clustergroup",
  shortNames: ["cgrp"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description:
    "A Unix group on every node, with a project folder and a SLURM account. Deleting the object keeps the files.",
  spec: ClusterGroupSpecSchema,
  specDefault: {},
  status: ClusterGroupStatusSchema,
  rules: GROUP_NAME_RULES,
  columns: [
    { name: "GID", type: "integer", jsonPath: ".status.gid", description: "The GID in force." },
    { name: "Used", type: "string", jsonPath: ".status.usage", description: "Size of the project folder." },
    { name: "Quota", type: "string", jsonPath: ".spec.quota", description: "Size limit of the folder." },
    { name: "Ready", type: "string", jsonPath: `${READY}.status`, description: "Whether it is usable." },
    { name: "Reason", type: "string", jsonPath: `${READY}.reason`, description: "Reason of Ready." },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
  ],
  page: {
    introduction: ["See the [guide](../guides/users.md#groups) and [the details](groups.md)."],
    sections: [
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [
          ["Ready", "every node that is up has the members, and shared storage has the folder and its quota"],
        ],
      },
      "workspace-operator writes the status.",
    ],
  },
} as const satisfies ResourceDefinition;

export interface ClusterGroupObject {
  readonly apiVersion: string;
  readonly kind: "ClusterGroup";
  readonly metadata: ResourceMetadata;
  readonly spec?: ClusterGroupSpec;
  readonly status?: ClusterGroupStatus;
}

export function clusterGroupObject(name: string, spec: ClusterGroupSpec = {}): ClusterGroupObject {
  return { apiVersion: apiVersionOf(ClusterGroup), kind: ClusterGroup.kind, metadata: { name }, spec };
}
