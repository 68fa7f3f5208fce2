import { z } from "zod";
import { boundedDuration, durationSeconds } from "../resources/duration.ts";
import { withRules, patternString } from "../resources/rules.ts";
import { storageBytes, StorageSize } from "../storage/size.ts";
import { JupyterTls } from "./front-door.ts";

export const JUPYTER_SPAWNERS = ["kubernetes", "slurm"] as const;
export type JupyterSpawner = (typeof JUPYTER_SPAWNERS)[number];

const SecretName = patternString(
  /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/,
  253,
  "the name of a Secret has lowercase letters, digits, - and .",
);

const HttpsUrl = patternString(
  /^https:[/][/][!-~]+$/,
  1024,
  "the URL must start with https:// and have no spaces",
);

const duration = (field: string) =>
  boundedDuration(
    { leastS: 60 },
    `${field} must be at least one minute, in hours, minutes and seconds, for example 30m or 8h`,
  );

const Maximum = z.object({
  cpus: z.int().min(1).max(4096).optional().describe("The most CPUs. Default: the profile's."),
  memory: StorageSize.optional().describe("The most memory. Default: the profile's."),
  gpus: z.int().min(0).max(64).optional().describe("The most GPUs. Default: the profile's."),
  timeLimit: duration("max.timeLimit").optional().describe("The longest time. Default: the profile's."),
});

const isWithin = (value: number | undefined, most: number | undefined): boolean =>
  (value ?? 0) <= (most ?? Infinity);

export const JupyterProfile = withRules(
  z.object({
    name: patternString(
      /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/,
      40,
      "a profile name has lowercase letters, digits and -, for example gpu-large",
    ).describe("Identifies the profile in the hub's API."),
    displayName: z.string().min(1).max(100).optional().describe("Title on the page. Default: the name."),
    description: z.string().max(500).optional().describe("Plain text below the title."),
    spawner: z.enum(JUPYTER_SPAWNERS).describe("Whether the server runs in a pod or in a SLURM job."),
    cpus: z.int().min(1).max(4096).default(1).describe("Number of CPUs."),
    memory: StorageSize.default("1Gi").describe("Memory, for example 4Gi."),
    gpus: z.int().min(0).max(64).optional().describe("Number of GPUs."),
    gpuShards: z
      .int()
      .min(1)
      .max(64)
      .optional()
      .describe(
        "Number of shards of one shared GPU, at most `resources.shardsPerGpu` of the SlurmCluster. Only with the spawner slurm, and without whole GPUs.",
      ),
    partition: patternString(
      /^[A-Za-z0-9][A-Za-z0-9_.-]*$/,
      63,
      "a partition name has letters, digits, _, . and -",
    )
      .optional()
      .describe("SLURM partition. Default: the default partition. Only with the spawner slurm."),
    timeLimit: duration("timeLimit").optional().describe("The server is stopped after this time."),
    max: Maximum.optional().describe(
      "Lets users choose their server's size, up to these values and to what one node has. If absent, the size is fixed.",
    ),
    image: patternString(/^[A-Za-z0-9][A-Za-z0-9._:/@-]*$/, 512, "image must be a container image reference")
      .optional()
      .describe(
        "Container image with jupyterhub-singleuser. Default: the image of the package. Only with the spawner kubernetes.",
      ),
  }),
  [
    {
      cel: "!has(self.partition) || self.spawner == 'slurm'",
      holds: ({ partition, spawner }) => partition === undefined || spawner === "slurm",
      message: "partition needs the spawner slurm",
    },
    {
      cel: "!has(self.gpuShards) || (self.spawner == 'slurm' && !has(self.gpus) && !(has(self.max) && has(self.max.gpus)))",
      holds: ({ gpuShards, spawner, gpus, max }) =>
        gpuShards === undefined || (spawner === "slurm" && (gpus ?? max?.gpus) === undefined),
      message: "gpuShards needs the spawner slurm, and a profile without gpus and max.gpus",
    },
    {
      cel: "!has(self.image) || self.spawner == 'kubernetes'",
      holds: ({ image, spawner }) => image === undefined || spawner === "kubernetes",
      message: "image needs the spawner kubernetes",
    },
    {
      cel: `!has(self.max) || (${[
        "(!has(self.max.cpus) || self.cpus <= self.max.cpus)",
        "(!has(self.max.gpus) || !has(self.gpus) || self.gpus <= self.max.gpus)",
        "(!has(self.max.memory) || !quantity(self.max.memory).isLessThan(quantity(self.memory)))",
        "(!has(self.max.timeLimit) || !has(self.timeLimit) || duration(self.timeLimit) <= duration(self.max.timeLimit))",
      ].join(" && ")})`,
      holds: ({ max, cpus, gpus, memory, timeLimit }) =>
        isWithin(cpus, max?.cpus) &&
        isWithin(gpus, max?.gpus) &&
        isWithin(storageBytes(memory), storageBytes(max?.memory ?? memory)) &&
        (timeLimit === undefined ||
          isWithin(durationSeconds(timeLimit), durationSeconds(max?.timeLimit ?? timeLimit))),
      message:
        "a value in max is below the profile's own; raise it, or lower the profile's cpus, memory, gpus or timeLimit",
    },
  ],
);
export type JupyterProfile = z.output<typeof JupyterProfile>;

/** The API server stores these when the JupyterHub is created, so a change here does not reach an upgraded cluster. */
const DEFAULT_PROFILES: JupyterProfile[] = [
  {
    name: "pod",
    displayName: "Pod",
    description: "A notebook server in a Kubernetes pod.",
    spawner: "kubernetes",
    cpus: 1,
    memory: "1Gi",
    max: { cpus: 256, memory: "1Ti" },
  },
  {
    name: "slurm",
    displayName: "SLURM job",
    description: "A notebook server in a SLURM job, with sbatch and srun in its terminal.",
    spawner: "slurm",
    cpus: 1,
    memory: "512Mi",
    timeLimit: "8h",
    max: { cpus: 256, memory: "1Ti", gpus: 8, timeLimit: "24h" },
  },
];

const Oidc = z.object({
  displayName: z.string().min(1).max(100).optional().describe("Name of the provider on the login button."),
  clientId: z.string().min(1).max(256).describe("ID of the client that is registered with the provider."),
  clientSecretName: SecretName.describe(
    "Secret in the namespace jupyterhub with the client's secret under the key `client-secret`.",
  ),
  authorizeUrl: HttpsUrl.describe("The provider's authorization endpoint."),
  tokenUrl: HttpsUrl.describe("The provider's token endpoint."),
  userInfoUrl: HttpsUrl.describe("The provider's user info endpoint."),
  usernameClaim: z
    .string()
    .min(1)
    .max(128)
    .default("preferred_username")
    .describe("Claim that holds the login name of a ClusterUser. Users must not be able to change it."),
  matchEmail: z
    .boolean()
    .optional()
    .describe(
      "Logs in the ClusterUser whose `email` the provider has verified, and ignores `usernameClaim`.",
    ),
  scopes: z
    .array(z.string().min(1).max(128))
    .max(16)
    .default(["openid", "profile"])
    .describe("Scopes to request."),
});

export const JupyterHubSpec = z
  .object({
    authenticator: z
      .object({
        oidc: Oidc.optional().describe("Log in through an OpenID Connect provider instead of a password."),
      })
      .optional()
      .describe("How ClusterUsers log in. Default: with their password."),
    profiles: z
      .array(JupyterProfile)
      .min(1)
      .max(32)
      .default(DEFAULT_PROFILES)
      .meta({
        description: "What users can start. The first profile is preselected.",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["name"],
      }),
    culling: z
      .object({
        disabled: z.boolean().optional().describe("Keeps idle servers running."),
        idleTimeout: duration("idleTimeout")
          .default("1h")
          .describe("A server without activity for this long is stopped."),
      })
      .default({ idleTimeout: "1h" })
      .describe("Stops idle servers."),
    tls: JupyterTls.optional(),
    values: z
      .record(z.string(), z.unknown().meta({ "x-kubernetes-preserve-unknown-fields": true }))
      .optional()
      .describe("Extra values for the Helm chart. They override the values that the operator computes."),
  })
  .describe("Desired state of JupyterHub.");
export type JupyterHubSpec = z.output<typeof JupyterHubSpec>;

export const JUPYTERHUB_DEFAULTS: JupyterHubSpec = JupyterHubSpec.parse({});
