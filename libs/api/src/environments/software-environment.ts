import { z } from "zod";
import { Architecture, ARCHITECTURES, DEFAULT_ARCHITECTURE } from "../cluster-node/architecture.ts";
import { Condition } from "../resources/condition.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { withRules, patternString } from "../resources/rules.ts";
import {
  ENVIRONMENT_NAME,
  ENVIRONMENT_NAME_RULE,
  EnvironmentDigest,
  EnvironmentId,
  EnvironmentImage,
  EnvironmentSolution,
  EnvironmentUpload,
} from "./fields.ts";
import {
  MAX_ENVIRONMENT_FILE_LENGTH,
  MAX_ENVIRONMENT_LOCAL_FILES,
  MAX_ENVIRONMENT_VERSIONS,
  MAX_ENVIRONMENTS,
} from "./names.ts";

const LocalPath = z.string().min(1).max(1024).describe("The path, relative to the directory of `file`.");

export const SoftwareEnvironmentSpec = withRules(
  z.object({
    file: z
      .string()
      .min(1)
      .max(MAX_ENVIRONMENT_FILE_LENGTH)
      .optional()
      .describe("The text of a conda environment.yml or a pip requirements.txt."),
    includes: listMap(
      z.object({
        path: LocalPath,
        text: z.string().max(MAX_ENVIRONMENT_FILE_LENGTH).describe("The file's text."),
      }),
      ["path"],
      MAX_ENVIRONMENT_LOCAL_FILES,
      "The requirements files that `file` names with -r or -c.",
    ),
    uploads: listMap(
      EnvironmentUpload.extend({ path: LocalPath }),
      ["path"],
      MAX_ENVIRONMENT_LOCAL_FILES,
      "The local packages that `cluster-os env create` or `update` has copied to the shared file system.",
    ),
    image: EnvironmentImage.omit({ sizeBytes: true })
      .optional()
      .describe("An x86-64 image that `cluster-os env import` has copied to the shared file system."),
    arm64Image: EnvironmentImage.omit({ sizeBytes: true })
      .optional()
      .describe("The same as `image`, for ARM64."),
    cuda: patternString(/^[0-9]{1,2}(\.[0-9]{1,2})?$/, 5, "cuda must be a version, for example 12.4")
      .optional()
      .describe(
        "The CUDA version that the nodes' drivers support. If absent, packages that need CUDA are not chosen.",
      ),
    imports: z
      .array(
        patternString(
          /^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*$/,
          128,
          "must be the name of a Python module",
        ),
      )
      .max(32)
      .optional()
      .describe(
        "Python modules to import as a test. If one fails, the build fails and the previous version stays.",
      ),
    kernel: z
      .boolean()
      .default(true)
      .describe("Offers the environment as a notebook kernel if it has the package ipykernel."),
    revision: z
      .int()
      .min(0)
      .optional()
      .describe(
        "Change this number to solve and build again: to retry after a failure, or to get newer packages.",
      ),
    retry: z
      .int()
      .min(0)
      .optional()
      .describe("Change this number to repeat unfinished builds, and keep the architectures that are built."),
  }),
  [
    {
      cel: "has(self.file) != (has(self.image) || has(self.arm64Image))",
      holds: ({ file, image, arm64Image }) => (file === undefined) !== ((image ?? arm64Image) === undefined),
      message: "set either file (the text of an environment.yml) or image, but not both",
    },
  ],
).describe("Desired state of the environment.");
export type SoftwareEnvironmentSpec = z.output<typeof SoftwareEnvironmentSpec>;

/** The field of the spec with the imported image of each architecture. */
export const ENVIRONMENT_IMAGE_FIELDS = { amd64: "image", arm64: "arm64Image" } as const;

const Version = EnvironmentImage.extend({
  state: z
    .enum(["New", "Default", "Old"])
    .describe("New: being distributed. Old: replaced, but still mounted."),
  hasKernel: z.boolean().describe("Whether the image has ipykernel."),
  message: z.string().optional().describe("Why an old version is kept."),
});

const Status = z.object({
  stage: z
    .string()
    .optional()
    .describe(
      "Progress of the current spec: Pending, a step of the build, Retrying, Distributing, Ready, Failed or Deleting.",
    ),
  message: z.string().optional().describe("Details of the stage, such as the solver's error."),
  id: EnvironmentId.optional().describe("ID of the default version."),
  digest: EnvironmentDigest.optional().describe("Digest of the default version's image."),
  size: z.string().optional().describe("Size of the default version's image."),
  prefix: z.string().optional().describe("Where the default version is mounted."),
  storePath: z.string().optional().describe("The directory with the default version's image and lock."),
  kernel: z.boolean().optional().describe("Whether notebooks have a kernel for the environment."),
  nodes: z
    .string()
    .optional()
    .describe("How many of the ready nodes have the newest version, for example 2/3."),
  buildNode: z.string().optional().describe("The node that is building the environment."),
  solution: EnvironmentSolution.optional().describe("What the solver chose for the current spec."),
  notes: z.array(z.string()).optional().describe("Remarks that do not prevent the build."),
  versions: listMap(Version, ["id"], MAX_ENVIRONMENT_VERSIONS, "The versions that the nodes mount."),
  conditions: listMap(Condition, ["type"], 16, "Conditions: Resolved, Built, Distributed and Ready."),
  observedGeneration: z.int().min(0).optional().describe("Generation of the spec that was last observed."),
});

export const EnvironmentVariant = z.object({
  architecture: Architecture.describe("The CPU architecture."),
  stage: z.string().describe("As `status.stage`, or Unused if the cluster has no such node."),
  reason: z.string().optional().describe("Machine-readable cause, until the version is distributed."),
  ...Status.pick({ message: true, id: true, nodes: true, buildNode: true, solution: true, versions: true })
    .shape,
});
export type EnvironmentVariant = z.infer<typeof EnvironmentVariant>;

export const SoftwareEnvironmentStatus = Status.extend({
  architectures: listMap(
    EnvironmentVariant,
    ["architecture"],
    ARCHITECTURES.length,
    "The state of each architecture, unless amd64 is the only one. The other fields describe the first that is neither Failed nor Unused.",
  ),
}).describe("Observed state of the environment.");
export type SoftwareEnvironmentStatus = z.infer<typeof SoftwareEnvironmentStatus>;

/** What the status and each of its architectures have in common. */
export type EnvironmentState = {
  readonly [Key in keyof EnvironmentVariant]?: EnvironmentVariant[Key] | undefined;
};

/** Returns the state of one architecture. A status without `architectures` describes amd64. */
export function environmentVariantOf(
  status: SoftwareEnvironmentStatus | undefined,
  architecture: Architecture,
): EnvironmentState | undefined {
  if (status?.architectures) return status.architectures.find((one) => one.architecture === architecture);
  return architecture === DEFAULT_ARCHITECTURE ? status : undefined;
}

export const SOFTWARE_ENVIRONMENT_CONDITIONS = ["Resolved", "Built", "Distributed", "Ready"] as const;
export type SoftwareEnvironmentCondition = (typeof SOFTWARE_ENVIRONMENT_CONDITIONS)[number];

export const SoftwareEnvironment = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "SoftwareEnvironment",
  plural: "softwareenvironments",
  singular: "softwareenvironment",
  shortNames: ["senv"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description:
    "A conda environment that is built once for each architecture and mounted read-only on every node.",
  spec: SoftwareEnvironmentSpec,
  status: SoftwareEnvironmentStatus,
  rules: [
    { rule: `self.metadata.name.matches(r"${ENVIRONMENT_NAME.source}")`, message: ENVIRONMENT_NAME_RULE },
    { rule: "has(self.spec)", message: "set spec.file to the text of an environment.yml" },
  ],
  columns: [
    {
      name: "Stage",
      type: "string",
      jsonPath: ".status.stage",
      description: "Progress of the current spec.",
    },
    { name: "Version", type: "string", jsonPath: ".status.id", description: "ID of the default version." },
    { name: "Size", type: "string", jsonPath: ".status.size", description: "Size of its image." },
    {
      name: "Nodes",
      type: "string",
      jsonPath: ".status.nodes",
      description: "Nodes with the newest version.",
    },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether the default version matches the spec.",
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
      jsonPath: ".status.message",
      description: "Details of the stage.",
      isWide: true,
    },
  ],
  page: {
    introduction: [
      `A cluster has at most ${MAX_ENVIRONMENTS}, with ${MAX_ENVIRONMENT_VERSIONS} versions in total. Mirrors and the proxy are set in the ` +
        "[ClusterConfiguration](clusterconfiguration.md). See the [guide](../guides/environments.md).",
    ],
    sections: [
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [
          ["Resolved", "the solver has chosen the packages for the current spec"],
          ["Built", "their image is in the shared file system"],
          ["Distributed", "every ready node has mounted it, apart from nodes with `spec.unschedulable`"],
          [
            "Ready",
            "it is the default version. While this is False, the version in `status.id` keeps working",
          ],
        ],
      },
      "workspace-operator writes the status.",
    ],
  },
} as const satisfies ResourceDefinition;

export const SOFTWARE_ENVIRONMENT_API_VERSION: string = apiVersionOf(SoftwareEnvironment);

/** A SoftwareEnvironment as stored in the API. */
export interface SoftwareEnvironmentObject {
  readonly apiVersion: string;
  readonly kind: "SoftwareEnvironment";
  readonly metadata: ResourceMetadata;
  readonly spec: Partial<SoftwareEnvironmentSpec>;
  readonly status?: SoftwareEnvironmentStatus;
}
