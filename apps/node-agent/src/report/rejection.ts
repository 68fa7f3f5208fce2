import { KubeError } from "@cluster-os/kube";

/**
 * Returns the roles whose part of the status the API server names when it rejects an apply. An older CRD rejects a field that it
 * does not declare (HTTP 500 or 400), and any CRD rejects an invalid value (422).
 */
export function rejectedRoles<Name extends string>(error: unknown, roles: readonly Name[]): readonly Name[] {
  if (!(error instanceof KubeError) || error.status === undefined) return [];
  return roles.filter((name) => new RegExp(`\\bstatus\\.${name}\\b`).test(error.message));
}
