import { admissionPolicy } from "./admission-policy.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import { AGENTS_GROUP, MERGE_FROZEN_LABEL, NAMESPACE, SERVERS_GROUP } from "./names.ts";
import { SYSTEM_NAMESPACES } from "./use.ts";

/** The users of Kubernetes' own components. Their service accounts are in the system namespaces. */
const SYSTEM_USERS = ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"];
const SYSTEM_GROUPS = [
  "system:nodes",
  "system:bootstrappers",
  SERVERS_GROUP,
  AGENTS_GROUP,
  ...SYSTEM_NAMESPACES.map((namespace) => `system:serviceaccounts:${namespace}`),
];

/**
 * Rejects users' writes while an unused cluster is about to merge into another, so that a user who starts to use it
 * gets an error instead of losing data. It applies while the merge ConfigMap has the frozen label.
 */
export function mergePolicyObjects(): readonly PlainObject[] {
  return admissionPolicy({
    name: "cluster-os-dissolving",
    matchCondition: [
      `!(request.userInfo.username in ${JSON.stringify(SYSTEM_USERS)})`,
      `!request.userInfo.groups.exists(group, group in ${JSON.stringify(SYSTEM_GROUPS)})`,
      `!(request.?namespace.orValue("") in ${JSON.stringify(SYSTEM_NAMESPACES)})`,
    ].join(" && "),
    rules: [{ apiGroups: ["*"], resources: ["*"], operations: ["CREATE", "UPDATE"] }],
    params: { kind: "ConfigMap", namespace: NAMESPACE, label: MERGE_FROZEN_LABEL },
    validations: [
      {
        expression: "false",
        message:
          "this cluster was empty and is dissolving into another one with the same join key; its nodes join that cluster in a few minutes: repeat the request there",
      },
    ],
  });
}
