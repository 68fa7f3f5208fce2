import { admissionPolicy } from "../objects/admission-policy.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { LOAN_GATE } from "./loan-gate.ts";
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

function isUnchangedExcept(section: string, ...fields: readonly string[]): string {
  const [now, before] = [`dyn(object.${section})`, `dyn(oldObject.${section})`];
  const isKept = `key in ${JSON.stringify(fields)} || (key in ${now} && key in ${before} && ${now}[key] == ${before}[key])`;
  return `${now}.all(key, ${isKept}) && ${before}.all(key, ${isKept})`;
}

const REMOVES_GATE = [
  'request.operation == "UPDATE"',
  `oldObject.spec.?schedulingGates.orValue([]).map(gate, gate.name) == ["${LOAN_GATE}"]`,
  isUnchangedExcept("spec", "schedulingGates"),
  isUnchangedExcept("metadata", "managedFields", "generation"),
].join(" && ");

/** Limits slurm-operator to placeholders and to removing its gate from other pods. Reserves the placeholders' priority class. */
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
        expression: `(request.namespace == "${NAMESPACE}" && request.name.startsWith("${PLACEHOLDER_PREFIX}") && (object == null || (${IS_INERT}))) || (${REMOVES_GATE})`,
        message: "slurm-operator may write only placeholder pods, and remove its scheduling gate from others",
      },
    ],
  });
}
