import type { PlainObject } from "./kubernetes-object.ts";
import { MANAGED_BY } from "./names.ts";

/** Selects the requests that a policy applies to, by resource and operation. */
export interface PolicyRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly operations: readonly ("CREATE" | "UPDATE" | "DELETE")[];
}

export interface PolicyValidation {
  readonly expression: string;
  readonly message: string;
  /** CEL for a more specific message. `message` is the fallback. */
  readonly messageExpression?: string;
}

/** Returns a ValidatingAdmissionPolicy and the binding that enforces it. */
export function admissionPolicy(options: {
  readonly name: string;
  /** The CEL match condition, which usually selects requests by user. */
  readonly matchCondition: string;
  readonly rules: readonly PolicyRule[];
  /** Applies only in namespaces with this label. */
  readonly namespaceLabel?: string;
  /** Selects the `params` objects by label. The validations must pass for each one. If there is none, the request is allowed. */
  readonly params?: { readonly kind: "ConfigMap"; readonly namespace: string; readonly label: string };
  readonly validations: readonly PolicyValidation[];
}): readonly PlainObject[] {
  const { name, matchCondition, rules, namespaceLabel, params, validations } = options;
  const apiVersion = "admissionregistration.k8s.io/v1";
  const metadata = { name, labels: MANAGED_BY };
  return [
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicy",
      metadata,
      spec: {
        failurePolicy: "Fail",
        ...(params && { paramKind: { apiVersion: "v1", kind: params.kind } }),
        matchConstraints: {
          ...(namespaceLabel !== undefined && {
            namespaceSelector: { matchExpressions: [{ key: namespaceLabel, operator: "Exists" }] },
          }),
          resourceRules: rules.map(({ apiGroups, resources, operations }) => ({
            apiGroups,
            apiVersions: ["*"],
            operations,
            resources,
          })),
        },
        matchConditions: [{ name: "who", expression: matchCondition }],
        validations,
      },
    },
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata,
      spec: {
        policyName: name,
        validationActions: ["Deny"],
        ...(params && {
          paramRef: {
            namespace: params.namespace,
            selector: { matchExpressions: [{ key: params.label, operator: "Exists" }] },
            parameterNotFoundAction: "Allow",
          },
        }),
      },
    },
  ];
}
