/**
 * Users also have a shell on the nodes, where no device cgroup keeps them from a device file in their container. So their
 * containers lose MKNOD, and containerd mounts images with nodev. runc clears that flag when it makes the root read-only.
 * NET_RAW would let a container intercept other pods' traffic.
 */
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY } from "../objects/names.ts";
import { USER_ACCESS_LABEL } from "./kubeconfig.ts";

const LISTS = ["containers", "initContainers", "ephemeralContainers"];

// CEL about the container `c`.
const DROP = "c.?securityContext.?capabilities.?drop.orValue([])";
const ADD = "c.?securityContext.?capabilities.?add.orValue([])";
const UNDROPPED = `["MKNOD", "NET_RAW"].filter(n, !(n in ${DROP}) && (!("ALL" in ${DROP}) || n in ${ADD}))`;
const IS_READ_ONLY = "c.?securityContext.?readOnlyRootFilesystem.orValue(false)";

/** The requests that add containers. */
export const CONTAINER_RULES = [
  { apiGroups: [""], resources: ["pods"], operations: ["CREATE"] },
  { apiGroups: [""], resources: ["pods/ephemeralcontainers"], operations: ["UPDATE"] },
] as const;

/** Also holds where the API server cannot apply the defaults. */
export const CONTAINER_VALIDATIONS = LISTS.map((list) => ({
  expression: `object.spec.?${list}.orValue([]).all(c, size(${UNDROPPED}) == 0 && !${IS_READ_ONLY})`,
  message: `in a user's namespace, all ${list} need securityContext.capabilities.drop: [MKNOD, NET_RAW], and no readOnlyRootFilesystem`,
}));

function patchesOf(list: string): string {
  const set = (condition: string, path: string, value: string): string =>
    `object.spec.${list}.transformList(i, c, ${condition}, JSONPatch{op: "add", path: "/spec/${list}/" + string(i) + "/securityContext${path}", value: ${value}})`;
  const patches = [
    set("!has(c.securityContext)", "", "{}"),
    set("!c.?securityContext.?capabilities.hasValue()", "/capabilities", "{}"),
    set("true", "/capabilities/drop", `${DROP} + ${UNDROPPED}`),
    set(IS_READ_ONLY, "/readOnlyRootFilesystem", "false"),
  ];
  return `has(object.spec.${list}) ? ${patches.join(" + ")} : []`;
}

/** Makes unedited manifests pass. It is not in the chart, because clusters created by 0.1.0 do not serve this API. */
export function userPodDefaults(): readonly PlainObject[] {
  const apiVersion = "admissionregistration.k8s.io/v1beta1";
  const metadata = { name: "cluster-os-user-pods", labels: MANAGED_BY };
  const spec = {
    failurePolicy: "Fail",
    reinvocationPolicy: "IfNeeded",
    matchConstraints: {
      namespaceSelector: { matchExpressions: [{ key: USER_ACCESS_LABEL, operator: "Exists" }] },
      resourceRules: CONTAINER_RULES.map((rule) => ({ ...rule, apiVersions: ["v1"] })),
    },
    mutations: LISTS.map((list) => ({ patchType: "JSONPatch", jsonPatch: { expression: patchesOf(list) } })),
  };
  return [
    { apiVersion, kind: "MutatingAdmissionPolicy", metadata, spec },
    { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata, spec: { policyName: metadata.name } },
  ];
}
