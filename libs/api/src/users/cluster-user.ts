import { RESERVED_NAMES, RESERVED_PREFIXES } from "@cluster-os/config";
import { createHash } from "node:crypto";
import { z } from "zod";
import { Condition } from "../resources/condition.ts";
import { listMap } from "../resources/lists.ts";
import type { ResourceMetadata } from "../resources/metadata.ts";
import { apiVersionOf, type ResourceDefinition } from "../resources/resource-definition.ts";
import { withRules } from "../resources/rules.ts";
import { StorageSize } from "../storage/size.ts";
import { Email, FullName, nameRules, SshKeys, Uid, UserName } from "./fields.ts";
import { GroupReference, MAX_USER_GROUPS } from "./group-fields.ts";

/** Label of a ClusterUser that Cluster-OS created. Its value is one of {@link USER_SOURCES}. */
export const USER_SOURCE_LABEL = "cluster-os.dev/source";
export const USER_SOURCES = {
  configFile: "config-file",
  slurmCluster: "slurmcluster",
  import: "import",
} as const;

export const ClusterUserSpecSchema = withRules(
  z.object({
    loginName: UserName.optional().describe(
      "Login name, if it is not the name of this object. Object names cannot contain _ or end with -. Immutable.",
    ),
    uid: Uid.optional().describe(
      "UID on every node, and GID of the group of the same name. Default: the UID that this name had before, or else an unused one from 10000. Immutable.",
    ),
    fullName: FullName,
    email: Email.optional().describe(
      "The address with which the user logs in to JupyterHub if `authenticator.oidc.matchEmail` is set there. An address that several users have logs no one in.",
    ),
    sshKeys: SshKeys,
    admin: z
      .boolean()
      .optional()
      .describe(
        "Whether the user may run sudo with their password, log in as root with their SSH keys, and administer Kubernetes with their kubeconfig.",
      ),
    groups: z.array(GroupReference).max(MAX_USER_GROUPS).optional().meta({
      description: "The ClusterGroups that the user is a member of. A name counts while its group exists.",
      "x-kubernetes-list-type": "set",
    }),
    homeQuota: StorageSize.optional().describe(
      "Size limit of the shared home. Default: `spec.defaultHomeQuota` of the SharedFilesystem.",
    ),
    disabled: z
      .boolean()
      .optional()
      .describe("Whether new logins are denied and kubeconfigs are revoked. The UID and the files stay."),
  }),
  [
    {
      cel: "has(self.uid) == has(oldSelf.uid) && (!has(self.uid) || self.uid == oldSelf.uid)",
      message: "uid cannot be added, changed or removed, because the user's files are owned by it",
    },
    {
      cel: "has(self.loginName) == has(oldSelf.loginName) && (!has(self.loginName) || self.loginName == oldSelf.loginName)",
      message: "loginName cannot be added, changed or removed; create another ClusterUser",
    },
  ],
);
export type ClusterUserSpec = z.output<typeof ClusterUserSpecSchema>;

export const ClusterUserStatusSchema = z
  .object({
    uid: Uid.optional().describe("The UID and GID in force. Absent while the user has no account."),
    groups: listMap(
      z.object({ name: z.string().max(30).describe("Name of the group."), gid: Uid.describe("Its GID.") }),
      ["name"],
      MAX_USER_GROUPS,
      "The memberships in force.",
    ),
    homeUsage: z
      .string()
      .max(32)
      .optional()
      .describe("Size of the shared home, for example 1.5Gi. Absent without shared storage."),
    disabledGeneration: z
      .int()
      .min(0)
      .optional()
      .describe(
        "The last generation in which the user was disabled. Earlier logins to JupyterHub stay invalid.",
      ),
    conditions: listMap(
      Condition,
      ["type"],
      4,
      "Condition Ready is True if the account is in the desired state on every node that is up. Otherwise its message gives the cause.",
    ),
    observedGeneration: z
      .int()
      .min(0)
      .optional()
      .describe("Generation of the spec that the operator last observed."),
  })
  .describe("The observed state of the user.");
export type ClusterUserStatus = z.output<typeof ClusterUserStatusSchema>;

const READY = '.status.conditions[?(@.type=="Ready")]';

export const ClusterUser = {
  group: "cluster-os.dev",
  version: "v1alpha1",
  kind: "ClusterUser",
  plural: "clusterusers",
  singular: "clusteruser",
  shortNames: ["cuser"],
  categories: ["cluster-os"],
  scope: "Cluster",
  description:
    "A user with the same account and UID on every node. Deleting the object locks the account and keeps the files.",
  spec: ClusterUserSpecSchema,
  specDefault: {},
  status: ClusterUserStatusSchema,
  rules: nameRules(RESERVED_NAMES, RESERVED_PREFIXES, "self.metadata.name").map(({ cel, message }) => ({
    rule: `(has(self.spec) && has(self.spec.loginName)) || (${cel})`,
    message,
  })),
  columns: [
    { name: "UID", type: "integer", jsonPath: ".status.uid", description: "The UID in force." },
    {
      name: "Admin",
      type: "boolean",
      jsonPath: ".spec.admin",
      description: "Whether the user can become root.",
    },
    { name: "Home", type: "string", jsonPath: ".status.homeUsage", description: "Size of the shared home." },
    {
      name: "Ready",
      type: "string",
      jsonPath: `${READY}.status`,
      description: "Whether the account is usable on every node that is up.",
    },
    {
      name: "Reason",
      type: "string",
      jsonPath: `${READY}.reason`,
      description: "Reason of the Ready condition.",
    },
    {
      name: "Full name",
      type: "string",
      jsonPath: ".spec.fullName",
      description: "Full name.",
      isWide: true,
    },
    {
      name: "Age",
      type: "date",
      jsonPath: ".metadata.creationTimestamp",
      description: "Time since creation.",
    },
  ],
  page: {
    introduction: ["See the [guide](../guides/users.md)."],
    sections: [
      "## Names with a dot",
      "A namespace cannot contain a dot, so `ada.lovelace` gets `user--ada-lovelace`. If the name also has `-`, `_` or `..`, " +
        "a hash is appended. `cluster-os kubeconfig` prints the namespace.",
      "Add such users after every node is upgraded. An older node skips or locks them, keeps all other users, and is named " +
        "in the condition Ready. It also rejects a config file with such a name. `SlurmCluster.spec.users` accepts no dots.",
      "## Conditions",
      {
        head: ["type", "True means"],
        rows: [["Ready", "the account is usable on every node that is up"]],
      },
      "workspace-operator writes the status.",
    ],
  },
} as const satisfies ResourceDefinition;

export const CLUSTER_USER_API_VERSION: string = apiVersionOf(ClusterUser);

export interface ClusterUserObject {
  readonly apiVersion: string;
  readonly kind: "ClusterUser";
  readonly metadata: ResourceMetadata & { readonly creationTimestamp?: string };
  readonly spec?: ClusterUserSpec;
  readonly status?: ClusterUserStatus;
}

/** The user's login name, which is also the name of the home directory. */
export function userNameOf(user: ClusterUserObject): string {
  return user.spec?.loginName ?? user.metadata.name;
}

/** Whether the user has an account and may use it. */
export function isEnabledUser(user: ClusterUserObject): boolean {
  const { metadata, spec, status } = user;
  return status?.uid !== undefined && spec?.disabled !== true && metadata.deletionTimestamp === undefined;
}

/** Whether the user follows an entry of SlurmCluster.spec.users. */
export function isFromSlurmCluster(user: ClusterUserObject): boolean {
  return user.metadata.labels?.[USER_SOURCE_LABEL] === USER_SOURCES.slurmCluster;
}

/** A new ClusterUser. A login name that is not a valid object name, or looks like a derived one, goes into `spec.loginName`. */
export function clusterUserObject(name: string, spec: ClusterUserSpec, source?: string): ClusterUserObject {
  const isObjectName = !/_|-$|[.-]\.|\.-|\.[0-9a-f]{6}$/.test(name);
  const stem = name
    .replaceAll("_", "-")
    .replaceAll(/-*\.[.-]*/g, ".")
    .replace(/[.-]+$/, "");
  const digest = createHash("sha256").update(name).digest("hex").slice(0, 6);
  return {
    apiVersion: CLUSTER_USER_API_VERSION,
    kind: ClusterUser.kind,
    metadata: {
      name: isObjectName ? name : `${stem}.${digest}`,
      ...(source !== undefined && { labels: { [USER_SOURCE_LABEL]: source } }),
    },
    spec: isObjectName ? spec : { loginName: name, ...spec },
  };
}
