import { ENVIRONMENTS_CONFIG_MAP, environmentVolumePath } from "../environments/names.ts";
import { DIRECTORIES_CONFIG_MAP, VOLUMES_DIRECTORY } from "../storage/directories.ts";
import { STORAGE_STATE_SECRET, storageNodeSecretName, storageRecoverySecretName } from "../storage/names.ts";
import { USER_ACCOUNTS_SECRET, USER_PASSWORDS_SECRET, USER_SEED_SECRET } from "../users/secrets.ts";
import { admissionPolicy } from "./admission-policy.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import {
  AUDIT_LABEL,
  JOIN_KEY_LABEL,
  MERGE_FROZEN_LABEL,
  REVOKED_LABEL,
  WORKSPACE_OPERATOR_NAME,
  WORKSPACE_OPERATOR_USER,
} from "./names.ts";

const SECRETS = [USER_ACCOUNTS_SECRET, USER_PASSWORDS_SECRET, USER_SEED_SECRET, STORAGE_STATE_SECRET];
const SECRET_PREFIXES = [storageNodeSecretName(""), storageRecoverySecretName("")];
const CONFIG_MAPS = ["user-ids", DIRECTORIES_CONFIG_MAP, ENVIRONMENTS_CONFIG_MAP];
const VOLUME_PATH = `^(${VOLUMES_DIRECTORY}/|${environmentVolumePath("[0-9a-f]{16}")}$)`;
/** The servers find objects by these labels, whatever their names. */
const SERVER_LABELS = [JOIN_KEY_LABEL, REVOKED_LABEL, AUDIT_LABEL, MERGE_FROZEN_LABEL];

const isOneOf = (names: readonly string[]): string => `request.name in ${JSON.stringify(names)}`;
const forResource = (resource: string, condition: string): string =>
  `request.resource.resource != "${resource}" || (${condition})`;

/** Limits workspace-operator to its own objects. RBAC cannot restrict `create` by name, and has no name prefixes. */
export function workspaceOperatorPolicyObjects(): readonly PlainObject[] {
  const isOwnSecret = [
    isOneOf(SECRETS),
    ...SECRET_PREFIXES.map((prefix) => `request.name.startsWith("${prefix}")`),
  ].join(" || ");
  return admissionPolicy({
    name: "cluster-os-workspace-operator",
    matchCondition: `request.userInfo.username == "${WORKSPACE_OPERATOR_USER}"`,
    rules: [
      { apiGroups: ["coordination.k8s.io"], resources: ["leases"], operations: ["CREATE"] },
      { apiGroups: [""], resources: ["secrets", "configmaps"], operations: ["CREATE", "UPDATE", "DELETE"] },
      { apiGroups: [""], resources: ["persistentvolumes"], operations: ["CREATE", "DELETE"] },
    ],
    validations: [
      {
        expression: forResource("leases", isOneOf([WORKSPACE_OPERATOR_NAME])),
        message: "workspace-operator creates only its own Lease",
      },
      {
        expression: forResource("secrets", isOwnSecret),
        message: "workspace-operator writes only the Secrets of users and storage",
      },
      {
        // Kubernetes fills other types with credentials, such as a service account's token.
        expression: forResource("secrets", 'object == null || object.type == "Opaque"'),
        message: "workspace-operator writes only Secrets of type Opaque",
      },
      {
        expression: forResource("configmaps", isOneOf(CONFIG_MAPS)),
        message: "workspace-operator writes only the ConfigMaps of users, storage and environments",
      },
      {
        // The API server itself rejects a path with "..".
        expression: forResource(
          "persistentvolumes",
          `(object == null ? oldObject : object).?spec.?hostPath.?path.orValue("").matches("${VOLUME_PATH}")`,
        ),
        message:
          "workspace-operator creates and deletes only volumes in the shared file system or of environments",
      },
      {
        expression: `object == null || !object.metadata.?labels.orValue({}).exists(label, label in ${JSON.stringify(SERVER_LABELS)})`,
        message: "workspace-operator does not set the labels of the servers' objects",
      },
    ],
  });
}
