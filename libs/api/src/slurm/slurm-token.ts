import { LOGIN_NAME } from "@cluster-os/config";
import { z } from "zod";
import { Condition } from "../resources/condition.ts";
import { boundedDuration } from "../resources/duration.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { patternString } from "../resources/rules.ts";

const SHORTEST_S = 600;
const LONGEST_S = 86_400;

const Lifetime = boundedDuration(
  { leastS: SHORTEST_S, mostS: LONGEST_S },
  "lifetime must be between ten minutes and one day, in hours, minutes and seconds, for example 1h or 2h30m",
);

export const SlurmTokenSpecSchema = z.object({
  user: patternString(
    LOGIN_NAME,
    31,
    "user must be the login name of a ClusterUser: a lowercase letter, then lowercase letters, digits, _, - and inner dots",
  ).describe(
    "User whose jobs the token may submit, view and cancel: an enabled ClusterUser, or a user of the SlurmCluster.",
  ),
  lifetime: Lifetime.default("1h").describe(
    "How long each token is valid. It is replaced after two thirds of this time.",
  ),
});
export type SlurmTokenSpec = z.output<typeof SlurmTokenSpecSchema>;

const time = (description: string) => z.iso.datetime().meta({ description, format: "date-time" });

export const SlurmTokenStatusSchema = z
  .object({
    user: z
      .string()
      .max(31)
      .optional()
      .describe("User of the token in the Secret. Absent while there is no token."),
    issuedAt: time("When the current token was issued.").optional(),
    expiresAt: time("When the current token expires.").optional(),
    keyGeneration: z
      .int()
      .min(1)
      .optional()
      .describe("Generation of the SlurmCluster key that signed the token."),
    conditions: listMap(
      Condition,
      ["type"],
      4,
      "Condition Ready is True if the Secret of the same name has a token signed with the current key. Otherwise its message gives the cause.",
    ),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("Generation of the spec that the operator last observed."),
  })
  .describe("What is observed of the token; never the token itself.");
export type SlurmTokenStatus = z.infer<typeof SlurmTokenStatusSchema>;

export const SlurmToken = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "SlurmToken",
  plural: "slurmtokens",
  singular: "slurmtoken",
  shortNames: ["stok"],
  categories: ["cluster-os"],
  scope: "Namespaced",
  description:
    "Requests a SLURM REST API token for one user. The token is stored in a Secret of the same name and renewed automatically.",
  spec: SlurmTokenSpecSchema,
  status: SlurmTokenStatusSchema,
  columns: [
    { name: "User", type: "string", jsonPath: ".spec.user", description: "User of the token." },
    {
      name: "Ready",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].status',
      description: "Whether the Secret has a token signed with the current key.",
    },
    {
      name: "Reason",
      type: "string",
      jsonPath: '.status.conditions[?(@.type=="Ready")].reason',
      description: "Reason of the Ready condition.",
    },
    {
      name: "Expires",
      type: "string",
      jsonPath: ".status.expiresAt",
      description: "When the current token expires. It is renewed before then.",
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
  ],
  page: {
    introduction: [
      "slurm-operator manages the Secret, of type `cluster-os.dev/slurm-token`, which is deleted with the SlurmToken. " +
        "See [how to use it](../guides/slurm.md#the-rest-api).",
      "Anyone who can create SlurmTokens can act as any SLURM user. Of the built-in Kubernetes roles, only " +
        "cluster-admin has that permission.",
    ],
    sections: [
      "## The Secret",
      {
        head: ["entry", "what"],
        rows: [
          ["`SLURM_JWT`", "the token, for header `X-SLURM-USER-TOKEN`"],
          ["`SLURM_USER_NAME`", "the token's user, for header `X-SLURM-USER-NAME`"],
          ["`SLURMRESTD_URL`", "the address of the REST API for pods"],
        ],
      },
      "If a token must not be issued, an existing Secret is emptied.",
      "## Condition Ready",
      {
        head: ["reason", "meaning"],
        rows: [
          ["`Issuing`", "a token is being created"],
          [
            "`KeyPending`",
            "the Secret has a token, but slurmctld is not running or has not loaded its signing key yet, as for a few " +
              "seconds after a rotation",
          ],
          ["`Issued`", "the Secret has a token, and slurmctld accepts it"],
          ["`RestDisabled`", "`spec.rest.enabled` of the SlurmCluster is false"],
          ["`UserUnknown`", "there is no enabled user of that name"],
          ["`UserOfSystem`", "the user's UID is below 1000, which a SlurmCluster also rejects"],
          [
            "`NoSlurmCluster`, `NoKeys`",
            "there is no readable SlurmCluster, or it has no keys; the Secret is unchanged",
          ],
          ["`SpecInvalid`", "the message names the field"],
          [
            "`SecretRefused`",
            "the message has the API server's error, for example that a Secret of another type has the same name",
          ],
        ],
      },
    ],
  },
} as const satisfies ResourceDefinition;

export const SLURM_TOKEN_API_VERSION: string = apiVersionOf(SlurmToken);

/** A SlurmToken as stored in the API. Parse its spec with {@link SlurmTokenSpecSchema}. */
export interface SlurmTokenObject {
  readonly apiVersion: string;
  readonly kind: "SlurmToken";
  readonly metadata: ResourceMetadata & { readonly namespace?: string };
  readonly spec?: unknown;
  readonly status?: SlurmTokenStatus;
}
