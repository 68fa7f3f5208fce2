import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { WORKSPACE_OPERATOR_USER } from "../objects/names.ts";
import {
  POD_SECURITY_LABEL,
  USER_ACCESS_LABEL,
  USER_DISABLED_ANNOTATION,
  USER_IDENTITIES_NAMESPACE,
  USER_NAMESPACE_PREFIX,
  USER_UID_ANNOTATION,
} from "./kubeconfig.ts";
import { USER_LIMITS_ANNOTATION, USER_LIMITS_POLICY } from "./limits.ts";
import { CONTAINER_RULES, CONTAINER_VALIDATIONS } from "./pod-defaults.ts";

/** The baseline level also allows types such as nfs and iscsi, which the node mounts as root. */
const VOLUME_TYPES = [
  "configMap",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "persistentVolumeClaim",
  "projected",
  "secret",
];
const TARGET = "(object == null ? oldObject : object)";
/** CEL: the annotations of `from`, except the operator's own, are the same in `to`. */
const keepsAnnotations = (from: string, to: string): string =>
  `${from}.metadata.?annotations.orValue({}).all(key, key in ["${USER_UID_ANNOTATION}", "${USER_DISABLED_ANNOTATION}", "${USER_LIMITS_ANNOTATION}"] || ${to}.metadata.?annotations[?key] == ${from}.metadata.?annotations[?key])`;

/** These apply to every requester, because controllers create pods on a user's behalf. */
const IN_USER_NAMESPACES = { matchCondition: "true", namespaceLabel: USER_ACCESS_LABEL };

/** What neither RBAC nor Pod Security restricts in users' namespaces, and the limits of the operator that sets them up. */
export const USER_POLICIES: readonly PlainObject[] = [
  ...admissionPolicy({
    ...IN_USER_NAMESPACES,
    name: "cluster-os-user-services",
    rules: [{ apiGroups: [""], resources: ["services"], operations: ["CREATE", "UPDATE"] }],
    validations: [
      {
        expression: "!has(object.spec.externalIPs) || size(object.spec.externalIPs) == 0",
        message:
          "externalIPs are not allowed in a user's namespace, because they divert other traffic; use type LoadBalancer",
      },
    ],
  }),
  ...admissionPolicy({
    ...IN_USER_NAMESPACES,
    name: "cluster-os-user-pods",
    rules: CONTAINER_RULES,
    validations: [
      {
        expression: `!has(object.spec.volumes) || object.spec.volumes.all(v, ${VOLUME_TYPES.map((type) => `has(v.${type})`).join(" || ")})`,
        message: `a user's namespace allows only these volume types: ${VOLUME_TYPES.join(", ")}`,
      },
      {
        expression: '!object.spec.?priorityClassName.orValue("").startsWith("system-")',
        message:
          "system priority classes are not allowed in a user's namespace, because they evict other pods; remove priorityClassName",
      },
      ...CONTAINER_VALIDATIONS,
    ],
  }),
  ...admissionPolicy({
    ...IN_USER_NAMESPACES,
    name: "cluster-os-user-jobs",
    rules: [{ apiGroups: ["batch"], resources: ["jobs"], operations: ["CREATE"] }],
    validations: [
      {
        expression: `namespaceObject.metadata.?annotations[?"${USER_DISABLED_ANNOTATION}"].orValue("") != "true"`,
        message:
          "the user of this namespace is disabled or removed, so no new Job starts; enable the user, or use another namespace",
      },
    ],
  }),
  ...admissionPolicy({
    name: "cluster-os-user-access",
    matchCondition: `request.userInfo.username == "${WORKSPACE_OPERATOR_USER}"`,
    rules: [
      { apiGroups: [""], resources: ["namespaces", "serviceaccounts"], operations: ["CREATE", "DELETE"] },
      { apiGroups: [""], resources: ["namespaces"], operations: ["UPDATE"] },
      {
        apiGroups: ["rbac.authorization.k8s.io"],
        resources: ["rolebindings", "clusterrolebindings"],
        operations: ["CREATE", "DELETE"],
      },
    ],
    validations: [
      {
        expression: `"${USER_ACCESS_LABEL}" in ${TARGET}.metadata.?labels.orValue({})`,
        message: "workspace-operator manages only the access of users",
      },
      {
        expression: `request.resource.resource != "namespaces" || request.operation == "UPDATE" || (request.name.startsWith("${USER_NAMESPACE_PREFIX}") && object.metadata.labels["${POD_SECURITY_LABEL}"] == "baseline")`,
        message: "workspace-operator creates only users' namespaces, at the baseline level",
      },
      {
        expression: `request.operation != "UPDATE" || (${[
          ...["labels", "ownerReferences", "finalizers"].map(
            (field) => `object.metadata.?${field} == oldObject.metadata.?${field}`,
          ),
          keepsAnnotations("object", "oldObject"),
          keepsAnnotations("oldObject", "object"),
        ].join(" && ")})`,
        message:
          "workspace-operator changes only the UID, the lock and the default limits of a user's namespace",
      },
      {
        expression: `object == null || !has(dyn(object).subjects) || dyn(object).subjects.all(s, s.kind == "ServiceAccount" && s.namespace == "${USER_IDENTITIES_NAMESPACE}")`,
        message: "workspace-operator grants roles only to users",
      },
    ],
  }),
  ...USER_LIMITS_POLICY,
];
