import type { Feature, ListedObject } from "../features/feature.ts";
import { admissionPolicy } from "../objects/admission-policy.ts";
import { AGENTS_GROUP } from "../objects/names.ts";
import { DIRECTORIES_CONFIG_MAP } from "./directories.ts";
import { STORAGE_SECRET_ENTRY, storageNodeSecretName, storageRecoverySecretName } from "./names.ts";
import { SharedFilesystem, type SharedFilesystemStatus } from "./shared-filesystem.ts";

const READ = ["get", "list", "watch"];

/** Other controllers find Secrets by their metadata, so an agent must not turn its own into a join key, for example. */
const KEEPS_METADATA = ["labels", "annotations", "ownerReferences", "finalizers"]
  .map((field) => `object.metadata.?${field} == oldObject.metadata.?${field}`)
  .join(" && ");

export const storageFeature: Feature = {
  name: "storage",
  definitions: [SharedFilesystem],
  agentRules: (nodeName) => ({
    cluster: [],
    namespaced: [
      { apiGroups: [""], resources: ["configmaps"], resourceNames: [DIRECTORIES_CONFIG_MAP], verbs: READ },
      {
        apiGroups: [""],
        resources: ["secrets"],
        resourceNames: [storageNodeSecretName(nodeName)],
        verbs: READ,
      },
      {
        apiGroups: [""],
        resources: ["secrets"],
        resourceNames: [storageRecoverySecretName(nodeName)],
        verbs: [...READ, "update"],
      },
    ],
  }),
  policies: admissionPolicy({
    name: "cluster-os-storage-recovery",
    matchCondition: `"${AGENTS_GROUP}" in request.userInfo.groups`,
    rules: [{ apiGroups: [""], resources: ["secrets"], operations: ["UPDATE"] }],
    validations: [
      {
        expression: `${KEEPS_METADATA} && object.?data.orValue({}).all(entry, entry == "${STORAGE_SECRET_ENTRY}")`,
        message: `a node-agent may write only the entry ${STORAGE_SECRET_ENTRY} of its storage recovery Secret`,
      },
    ],
  }),
  useOf,
};

function useOf(object: ListedObject): string | undefined {
  const { metadata, status } = object as ListedObject & { readonly status?: SharedFilesystemStatus };
  if (status?.hasUserFiles === true) return "files in the shared file system";
  if (status?.fsid !== undefined && status.hasUserFiles === undefined)
    return "a shared file system that may hold files";
  if ((metadata.generation ?? 1) > 1) return `the changed spec of ${SharedFilesystem.kind} ${metadata.name}`;
  return undefined;
}
