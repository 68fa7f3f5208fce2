import type { PlainObject } from "./kubernetes-object.ts";
import { admissionPolicy } from "./admission-policy.ts";
import { AUDIT_LABEL, auditName, MANAGED_BY, NAMESPACE, revocationName } from "./names.ts";

/**
 * Builds an audit log entry. Creation is atomic, so each sequence number is used once, and the object is
 * immutable.
 */
export function auditObject(sequence: number, record: Uint8Array, summary: string): PlainObject {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: auditName(sequence),
      namespace: NAMESPACE,
      labels: { ...MANAGED_BY, [AUDIT_LABEL]: "entry" },
    },
    // The summary is only for reading with kubectl. The signed record is authoritative.
    data: { summary, record: Buffer.from(record).toString("base64") },
    immutable: true,
  };
}

/** Returns an audit entry's sequence number and signed record, or undefined for any other object. */
export function readAuditObject(object: {
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>> | undefined;
}): { readonly sequence: number; readonly record: Uint8Array } | undefined {
  const sequence = /^audit-([0-9]{10})$/.exec(object.metadata.name)?.[1];
  const record = object.data?.["record"];
  if (sequence === undefined || record === undefined) return undefined;
  return { sequence: Number(sequence), record: new Uint8Array(Buffer.from(record, "base64")) };
}

/** Makes the audit log and the revocations append-only for all users. */
export function recordPolicyObjects(): readonly PlainObject[] {
  const permanent = [auditName(0).slice(0, -10), revocationName("")]
    .map((prefix) => `"${prefix}"`)
    .join(", ");
  return admissionPolicy({
    name: "cluster-os-records",
    matchCondition: `request.namespace == "${NAMESPACE}"`,
    rules: [{ apiGroups: [""], resources: ["configmaps"], operations: ["DELETE"] }],
    validations: [
      {
        expression: `![${permanent}].exists(prefix, oldObject.metadata.name.startsWith(prefix))`,
        message: "audit log entries and revocations are permanent",
      },
    ],
  });
}
