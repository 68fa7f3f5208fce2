import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, WORKSPACE_OPERATOR_USER } from "../objects/names.ts";
import { USER_ACCESS_LABEL } from "./kubeconfig.ts";

/** The name of the default ResourceQuota and LimitRange in a user's namespace. */
export const USER_LIMITS_NAME = "cluster-os";
/** Annotation of a user's namespace: it has had its default limits, so deleted ones stay deleted. */
export const USER_LIMITS_ANNOTATION = "cluster-os.dev/default-limits";

/** RBAC cannot restrict workspace-operator to users' namespaces. */
export const USER_LIMITS_POLICY: readonly PlainObject[] = admissionPolicy({
  name: "cluster-os-user-limits",
  matchCondition: `request.userInfo.username == "${WORKSPACE_OPERATOR_USER}"`,
  rules: [
    {
      apiGroups: [""],
      resources: ["resourcequotas", "limitranges"],
      operations: ["CREATE", "UPDATE", "DELETE"],
    },
  ],
  validations: [
    {
      expression: `request.name == "${USER_LIMITS_NAME}" && "${USER_ACCESS_LABEL}" in namespaceObject.metadata.?labels.orValue({})`,
      message: "workspace-operator manages only the default limits of users' namespaces",
    },
  ],
});

const REQUIRES_EQUAL =
  'params.spec.?limits.orValue([]).exists(l, l.?maxLimitRequestRatio.?memory.orValue("") == "1")';

function memoryPatches(list: string): string {
  const memory = (kind: string): string => `c.resources.${kind}.memory`;
  const hasBoth = "c.?resources.?requests.?memory.hasValue() && c.?resources.?limits.?memory.hasValue()";
  const raise = (low: string, high: string): string =>
    `object.spec.${list}.transformList(i, c, ${hasBoth} && quantity(${memory(low)}).isLessThan(quantity(${memory(high)})), JSONPatch{op: "add", path: "/spec/${list}/" + string(i) + "/resources/${low}/memory", value: ${memory(high)}})`;
  return `has(object.spec.${list}) && ${REQUIRES_EQUAL} ? ${raise("requests", "limits")} + ${raise("limits", "requests")} : []`;
}

/**
 * Sets a container's memory request and limit to the larger of the two, where the default LimitRange requires them to be equal.
 * The LimitRange alone would reject most Helm charts, and every container that requests more than the default limit.
 */
export function userMemoryDefaults(): readonly PlainObject[] {
  const apiVersion = "admissionregistration.k8s.io/v1beta1";
  const metadata = { name: "cluster-os-user-memory", labels: MANAGED_BY };
  const spec = {
    // The LimitRange still rejects a pod that was not adjusted.
    failurePolicy: "Ignore",
    reinvocationPolicy: "IfNeeded",
    paramKind: { apiVersion: "v1", kind: "LimitRange" },
    matchConstraints: {
      namespaceSelector: { matchExpressions: [{ key: USER_ACCESS_LABEL, operator: "Exists" }] },
      resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] }],
    },
    mutations: ["containers", "initContainers"].map((list) => ({
      patchType: "JSONPatch",
      jsonPatch: { expression: memoryPatches(list) },
    })),
  };
  const paramRef = { name: USER_LIMITS_NAME, parameterNotFoundAction: "Allow" };
  return [
    { apiVersion, kind: "MutatingAdmissionPolicy", metadata, spec },
    {
      apiVersion,
      kind: "MutatingAdmissionPolicyBinding",
      metadata,
      spec: { policyName: metadata.name, paramRef },
    },
  ];
}
