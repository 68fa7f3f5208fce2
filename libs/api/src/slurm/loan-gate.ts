import { JUPYTERHUB_NAMESPACE } from "../jupyter/names.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { SLURM_CLUSTER_NAME, SlurmCluster } from "./slurm-cluster.ts";

/** Keeps a pod with a priority from the scheduler, which would take the placeholder for a full node and preempt (ADR 63). */
export const LOAN_GATE = "cluster-os.dev/loan";

const GATES = "object.spec.?schedulingGates.orValue([])";
const CONDITIONS = {
  "may-preempt":
    'object.spec.?priority.orValue(0) > 0 && object.spec.?preemptionPolicy.orValue("") != "Never"',
  "needs-the-scheduler":
    'object.spec.?nodeName.orValue("") == "" && object.spec.?schedulerName.orValue("") == "default-scheduler"',
  "not-the-hub": `request.namespace != "${JUPYTERHUB_NAMESPACE}" || !object.spec.?priorityClassName.orValue("").startsWith("system-")`,
  "not-gated-yet": `!${GATES}.exists(gate, gate.name == "${LOAN_GATE}")`,
  "operator-removes-it": `params.?status.?schedulingGate.orValue("") == "${LOAN_GATE}"`,
};

/** Adds the gate to new pods, except to the cluster's own. It is not in the chart, because clusters created by 0.1.0 do not serve this API. */
export function loanGatePolicy(): readonly PlainObject[] {
  const apiVersion = "admissionregistration.k8s.io/v1beta1";
  const metadata = { name: "cluster-os-loan-gate", labels: MANAGED_BY };
  const others = {
    key: "kubernetes.io/metadata.name",
    operator: "NotIn",
    values: ["kube-system", NAMESPACE],
  };
  const expression = `(has(object.spec.schedulingGates) ? [] : [JSONPatch{op: "add", path: "/spec/schedulingGates", value: []}]) + [JSONPatch{op: "add", path: "/spec/schedulingGates/-", value: {"name": "${LOAN_GATE}"}}]`;
  const spec = {
    failurePolicy: "Ignore",
    reinvocationPolicy: "IfNeeded",
    paramKind: { apiVersion: `${SlurmCluster.group}/${SlurmCluster.version}`, kind: SlurmCluster.kind },
    matchConstraints: {
      namespaceSelector: { matchExpressions: [others] },
      resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] }],
    },
    matchConditions: Object.entries(CONDITIONS).map(([name, condition]) => ({ name, expression: condition })),
    mutations: [{ patchType: "JSONPatch", jsonPatch: { expression } }],
  };
  const paramRef = { name: SLURM_CLUSTER_NAME, parameterNotFoundAction: "Allow" };
  const binding = { policyName: metadata.name, paramRef };
  return [
    { apiVersion, kind: "MutatingAdmissionPolicy", metadata, spec },
    { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata, spec: binding },
  ];
}
