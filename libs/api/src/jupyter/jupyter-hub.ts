import { z } from "zod";
import { Condition } from "../resources/condition.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { JUPYTERHUB_NAME } from "./names.ts";
import { JUPYTER_SPAWNERS, JUPYTERHUB_DEFAULTS, JupyterHubSpec } from "./spec.ts";

export const JupyterHubStatus = z
  .object({
    url: z.string().optional().describe("Address of the page."),
    caFingerprint: z.string().optional().describe("SHA-256 fingerprint of the cluster's CA."),
    servers: z.int().min(0).optional().describe("Number of notebook servers that are running or starting."),
    release: z
      .object({
        digest: z.string().describe("Digest of the chart and the values."),
        revision: z.int().min(0).optional().describe("The Helm revision that is deployed."),
        failures: z.int().min(0).optional().describe("Number of failed attempts in a row."),
        retryAt: z.iso.datetime().optional().meta({
          description: "When a failed release is tried again.",
          format: "date-time",
        }),
      })
      .optional()
      .describe("The last Helm release that was attempted."),
    trials: listMap(
      z.object({
        spawner: z.enum(JUPYTER_SPAWNERS).describe("The spawner that was tried."),
        revision: z.int().min(0).describe("The Helm revision that was tried."),
        failures: z.int().min(0).optional().describe("Number of failed attempts in a row."),
        retryAt: z.iso.datetime().optional().meta({
          description: "When a failed trial is repeated.",
          format: "date-time",
        }),
      }),
      ["spawner"],
      2,
      "The last trial spawn of each spawner.",
    ),
    conditions: listMap(
      Condition,
      ["type"],
      16,
      "Conditions: Ready, Released, Drifted, KubeSpawnerReady, SlurmSpawnerReady, FrontDoorReady and CertificateReady.",
    ),
    observedGeneration: z.int().min(0).optional().describe("Generation of the spec that was last observed."),
  })
  .describe("Observed state of JupyterHub.");
export type JupyterHubStatus = z.infer<typeof JupyterHubStatus>;

const condition = (type: string, field = "status"): string =>
  `.status.conditions[?(@.type=="${type}")].${field}`;

export const JupyterHub = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "JupyterHub",
  plural: "jupyterhubs",
  singular: "jupyterhub",
  shortNames: ["jhub"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description:
    "The notebook page, with servers in pods and in SLURM jobs. Deleting the object stops the servers and keeps all data.",
  spec: JupyterHubSpec,
  specDefault: JUPYTERHUB_DEFAULTS,
  status: JupyterHubStatus,
  rules: [
    {
      rule: `self.metadata.name == '${JUPYTERHUB_NAME}'`,
      message: `a cluster has one JupyterHub, and its name is ${JUPYTERHUB_NAME}`,
    },
  ],
  columns: [
    { name: "URL", type: "string", jsonPath: ".status.url", description: "Address of the page." },
    { name: "Servers", type: "integer", jsonPath: ".status.servers", description: "Notebook servers." },
    { name: "Ready", type: "string", jsonPath: condition("Ready"), description: "Whether the hub responds." },
    {
      name: "Pods",
      type: "string",
      jsonPath: condition("KubeSpawnerReady"),
      description: "Whether a trial server started in a pod.",
    },
    {
      name: "SLURM",
      type: "string",
      jsonPath: condition("SlurmSpawnerReady"),
      description: "Whether a trial server started in a SLURM job.",
    },
    {
      name: "Released",
      type: "string",
      jsonPath: condition("Released"),
      description: "Whether the current spec is deployed.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
    {
      name: "Drifted",
      type: "string",
      jsonPath: condition("Drifted"),
      description: "Whether objects of the release were edited by hand.",
      isWide: true,
    },
    {
      name: "Message",
      type: "string",
      jsonPath: condition("Ready", "message"),
      description: "Details of the Ready condition.",
      isWide: true,
    },
  ],
  page: {
    introduction: [
      "There is one, `default`. It is created once, when the first node has the package `cluster-os-jupyter`. See the [guide](../guides/jupyter.md).",
    ],
    sections: [
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [
          ["Ready", "the hub responds, the proxy runs and a node serves the page"],
          ["Released", "Helm has deployed the current spec"],
          ["Drifted", "objects of the release were changed by hand"],
          ["KubeSpawnerReady", "a trial server started in a pod after the last release"],
          ["SlurmSpawnerReady", "a trial server started in a SLURM job after the last release"],
          ["FrontDoorReady", "a node serves port 443"],
          ["CertificateReady", "the requested certificate is in use"],
        ],
      },
      "jupyterhub-operator writes the status.",
    ],
  },
} as const satisfies ResourceDefinition;

export const JUPYTERHUB_API_VERSION: string = apiVersionOf(JupyterHub);

/** A JupyterHub as stored in the API. The API server fills in the defaults of the spec. */
export interface JupyterHubObject {
  readonly apiVersion: string;
  readonly kind: "JupyterHub";
  readonly metadata: ResourceMetadata;
  readonly spec?: Partial<JupyterHubSpec>;
  readonly status?: JupyterHubStatus;
}

/** The address of the page, without a trailing slash. */
export function jupyterHubUrl(spec: Pick<JupyterHubSpec, "tls"> | undefined): string {
  return `https://${spec?.tls?.hostname ?? "cluster-os.local"}`;
}
