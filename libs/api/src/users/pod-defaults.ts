/**
 * Users also have a shell on the nodes, and can pass their containers a descriptor of a host directory. A container must
 * therefore have no more privileges than that shell. The shell could also open a device file in the container, so containerd
 * mounts images with nodev. runc clears that flag when it makes the root read-only.
 */
import type { PolicyValidation } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY } from "../objects/names.ts";
import { LAST_UID, LOWEST_UID } from "./fields.ts";
import { USER_ACCESS_LABEL, USER_UID_ANNOTATION } from "./kubeconfig.ts";

/**
 * Marks a pod whose processes get no supplementary groups, not even this one; otherwise the image would choose them. The wrapper
 * /opt/containerd/bin/runc removes them. It stands in for `supplementalGroupsPolicy: Strict`, which containerd 1.7 lacks.
 */
export const NO_GROUPS_GID = 60_999;

const LISTS = ["containers", "initContainers", "ephemeralContainers"];
const IDS = ["runAsUser", "runAsGroup"];

// CEL about the request.
const UID = `int(namespaceObject.metadata.?annotations[?"${USER_UID_ANNOTATION}"].orValue("0"))`;
const IS_CREATE = 'request.operation == "CREATE"';
const POD = "object.spec.?securityContext";
const GROUPS = `${POD}.?supplementalGroups.orValue([])`;
const LACKS_MARKER = `${IS_CREATE} && !(${NO_GROUPS_GID} in ${GROUPS})`;

// CEL about the container `c`.
const OWN = "c.?securityContext";
const DROP = `${OWN}.?capabilities.?drop.orValue([])`;
const IS_READ_ONLY = `${OWN}.?readOnlyRootFilesystem.orValue(false)`;
/** Existing containers are immutable and may predate the policy, so they must not block `kubectl debug`. */
const isNew = (list: string): string =>
  `(${IS_CREATE} || !oldObject.spec.?${list}.orValue([]).exists(old, old.name == c.name))`;

/** The requests that add containers. */
export const CONTAINER_RULES = [
  { apiGroups: [""], resources: ["pods"], operations: ["CREATE"] },
  { apiGroups: [""], resources: ["pods/ephemeralcontainers"], operations: ["UPDATE"] },
] as const;

function forNewContainers(condition: string): string {
  return LISTS.map(
    (list) => `object.spec.?${list}.orValue([]).all(c, !${isNew(list)} || (${condition}))`,
  ).join(" && ");
}

/** Replaces `$UID` in the message with the owner's UID. */
function namingUid(expression: string, message: string): PolicyValidation {
  return {
    expression,
    message: message.replaceAll("$UID", "the owner's UID"),
    messageExpression: `"${message.replaceAll("$UID", `" + string(${UID}) + "`)}"`,
  };
}

/** These also hold where the API server cannot apply the defaults. It reports the first one that fails. */
export const CONTAINER_VALIDATIONS: readonly PolicyValidation[] = [
  {
    expression: `${UID} >= ${LOWEST_UID} && ${UID} <= ${LAST_UID}`,
    message: `this namespace has no valid annotation ${USER_UID_ANNOTATION} yet; try again in a minute, or ask an administrator to check that its ClusterUser exists and workspace-operator runs`,
  },
  namingUid(
    `!(${IS_CREATE}) || (${IDS.map((id) => `${POD}.?${id}.orValue(0) == ${UID}`).join(" && ")})`,
    "a pod in a user's namespace must run as that user; set runAsUser and runAsGroup in spec.securityContext to $UID",
  ),
  namingUid(
    forNewContainers(
      IDS.map((id) => `${OWN}.?${id}.orValue(${POD}.?${id}.orValue(0)) == ${UID}`).join(" && "),
    ),
    "a container in a user's namespace must run as that user; set runAsUser and runAsGroup in its securityContext to $UID",
  ),
  namingUid(
    `${POD}.?fsGroup.orValue(${UID}) == ${UID} && ${GROUPS}.all(gid, gid == ${UID} || gid == ${NO_GROUPS_GID})`,
    `a pod in a user's namespace may have only that user's group; remove fsGroup or set it to $UID, and set supplementalGroups to [${NO_GROUPS_GID}]`,
  ),
  {
    expression: `!(${LACKS_MARKER})`,
    message: `a pod in a user's namespace may not take groups from its image; set spec.securityContext.supplementalGroups to [${NO_GROUPS_GID}], which removes them`,
  },
  {
    expression: forNewContainers(`"ALL" in ${DROP} && size(${OWN}.?capabilities.?add.orValue([])) == 0`),
    message:
      "a container in a user's namespace may have no capabilities; set securityContext.capabilities.drop to [ALL], and remove capabilities.add",
  },
  {
    expression: forNewContainers(`!${OWN}.?allowPrivilegeEscalation.orValue(true)`),
    message:
      "a container in a user's namespace may not gain privileges; set securityContext.allowPrivilegeEscalation to false",
  },
  {
    expression: forNewContainers(`!${IS_READ_ONLY}`),
    message:
      "a container in a user's namespace may not have a read-only root; remove securityContext.readOnlyRootFilesystem",
  },
];

function podPatches(): string {
  const fill = (field: string, value: string, condition = "true"): string =>
    `(${IS_CREATE} && ${condition} && !${POD}.?${field}.hasValue() ? [JSONPatch{op: "add", path: "/spec/securityContext/${field}", value: ${value}}] : [])`;
  return [
    ...IDS.map((id) => fill(id, UID)),
    fill("supplementalGroups", "[]"),
    `(${LACKS_MARKER} ? [JSONPatch{op: "add", path: "/spec/securityContext/supplementalGroups/-", value: ${NO_GROUPS_GID}}] : [])`,
    // Replaces NET_BIND_SERVICE, within the pod's own network namespace.
    fill(
      "sysctls",
      '[{"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}]',
      "!object.spec.?hostNetwork.orValue(false)",
    ),
  ].join(" + ");
}

function containerPatches(list: string): string {
  const set = (condition: string, path: string, value: string): string =>
    `object.spec.${list}.transformList(i, c, ${isNew(list)} && ${condition}, JSONPatch{op: "add", path: "/spec/${list}/" + string(i) + "/securityContext${path}", value: ${value}})`;
  const patches = [
    set("!has(c.securityContext)", "", "{}"),
    set(`!${OWN}.?capabilities.hasValue()`, "/capabilities", "{}"),
    set(`!("ALL" in ${DROP})`, "/capabilities/drop", '["ALL"]'),
    // The API server would reject the combination with `privileged`, and hide Pod Security's clearer message.
    set(
      `!${OWN}.?allowPrivilegeEscalation.hasValue() && !${OWN}.?privileged.orValue(false)`,
      "/allowPrivilegeEscalation",
      "false",
    ),
    set(IS_READ_ONLY, "/readOnlyRootFilesystem", "false"),
    // An ephemeral container may join a pod that predates the policy.
    ...IDS.map((id) => set(`!(${IS_CREATE}) && !${OWN}.?${id}.hasValue()`, `/${id}`, UID)),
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
    mutations: [podPatches(), ...LISTS.map(containerPatches)].map((expression) => ({
      patchType: "JSONPatch",
      jsonPatch: { expression },
    })),
  };
  return [
    { apiVersion, kind: "MutatingAdmissionPolicy", metadata, spec },
    { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata, spec: { policyName: metadata.name } },
  ];
}
