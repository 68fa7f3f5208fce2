import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY } from "../objects/names.ts";
import { SLURM_OPERATOR_USER } from "./names.ts";
import {
  PLACEHOLDER_IMAGE,
  PLACEHOLDER_LABEL,
  PLACEHOLDER_PREFIX,
  PLACEHOLDER_PRIORITY_CLASS,
} from "./placeholder.ts";

const IS_OPERATOR = `request.userInfo.username == "${SLURM_OPERATOR_USER}"`;

const lacks = (path: string, fields: readonly string[]): string =>
  fields.map((field) => `!has(${path}.${field})`).join(" && ");

const POD_FIELDS = ["volumes", "initContainers", "hostNetwork", "hostPID", "hostIPC", "resourceClaims"];
const PROBES = ["livenessProbe", "readinessProbe", "startupProbe"];
const CONTAINER_FIELDS = [
  "command",
  "args",
  "env",
  "envFrom",
  "ports",
  "lifecycle",
  "securityContext",
  ...PROBES,
];

/** Another label could add the pod to a Service. */
const HAS_OWN_LABELS = `object.metadata.?labels.orValue({}).all(label, label in ${JSON.stringify([...Object.keys(MANAGED_BY), PLACEHOLDER_LABEL])} || label.startsWith("topology.") || (oldObject != null && label in oldObject.metadata.?labels.orValue({})))`;
const IS_INERT = `${lacks("object.spec", POD_FIELDS)} && object.spec.containers.all(c, c.image == "${PLACEHOLDER_IMAGE}" && ${lacks("c", CONTAINER_FIELDS)}) && ${HAS_OWN_LABELS}`;

/** Limits slurm-operator's pods to placeholders, and their priority class to slurm-operator. */
export function placeholderPolicyObjects(): readonly PlainObject[] {
  return admissionPolicy({
    name: "cluster-os-placeholders",
    matchCondition: `${IS_OPERATOR} || (request.operation == "CREATE" && object.spec.?priorityClassName.orValue("") == "${PLACEHOLDER_PRIORITY_CLASS}")`,
    rules: [
      { apiGroups: [""], resources: ["pods", "pods/resize"], operations: ["CREATE", "UPDATE", "DELETE"] },
    ],
    validations: [
      {
        expression: IS_OPERATOR,
        message: `the priority class ${PLACEHOLDER_PRIORITY_CLASS} is reserved for slurm-operator; remove priorityClassName`,
      },
      {
        expression: `request.name.startsWith("${PLACEHOLDER_PREFIX}") && (object == null || (${IS_INERT}))`,
        message: "slurm-operator may write only placeholder pods",
      },
    ],
  });
}
