import { findCondition, type ClusterNodeObject } from "@cluster-os/api";

/** The conditions of a ClusterNode that bootstrap writes, because only it has the admission records. */
export const OWN_CONDITIONS: readonly string[] = ["Member", "IdentityVerified", "RootKeysExposed"];

/** A condition without its type and times. */
export interface ConditionState {
  readonly status: "True" | "False" | "Unknown";
  readonly reason: string;
  readonly message: string;
}

/** The Member condition is the record of a departure that outlasts a restart of the whole cluster. */
export function isMarkedLeft({ status }: ClusterNodeObject): boolean {
  return findCondition(status?.conditions, "Member")?.reason === "Left";
}

/** Computes the Member condition. `entry` is undefined for a node that was never admitted. */
export function planMember(
  entry: { readonly hasLeft: boolean; readonly isAwaited?: boolean } | undefined,
  isPending = false,
): ConditionState {
  if (!entry && isPending) {
    return {
      status: "False",
      reason: "Pending",
      message: "the node is waiting for approval: run `cluster-os approve`, or set spec.admission: Approved",
    };
  }
  if (!entry) {
    return { status: "False", reason: "NotAdmitted", message: "no admission record matches this node name" };
  }
  if (entry.isAwaited && !entry.hasLeft)
    return {
      status: "True",
      reason: "Awaited",
      message: "the node is admitted; the cluster has just started, and waits for it before replacing it",
    };
  return entry.hasLeft
    ? {
        status: "False",
        reason: "Left",
        message: "the node left the cluster; run `cluster-os join` on it to rejoin",
      }
    : { status: "True", reason: "Admitted", message: "the node is admitted" };
}

/**
 * Computes the IdentityVerified condition: whether the node that reports under this name has the admitted key. The name is
 * derived from the key, so a mismatch means that another host writes this status.
 */
export function planIdentity(admitted: string | undefined, reported: string | undefined): ConditionState {
  if (admitted === undefined) {
    return { status: "False", reason: "NotAdmitted", message: "no admission record matches this node name" };
  }
  if (reported === undefined) {
    return {
      status: "Unknown",
      reason: "NeverReported",
      message: "node-agent on this node has not reported yet",
    };
  }
  return reported === admitted
    ? {
        status: "True",
        reason: "AdmissionVerified",
        message: "the admission record is signed by the cluster's authority",
      }
    : { status: "False", reason: "IdentityMismatch", message: `the admission record is for ${admitted}` };
}

/**
 * Computes a server's RootKeysExposed condition. It exists only while the owner of a revoked server may still have the keys that
 * all servers share: a revocation removes the node, but not the data that was copied from it.
 */
export function planExposure(exposedBy: readonly string[]): ConditionState | undefined {
  if (exposedBy.length === 0) return undefined;
  const names = exposedBy.join(", ");
  return {
    status: "True",
    reason: "ServerRevoked",
    message: `${names} had the certificate authorities' keys and the authority key; see docs/guides/revoking-nodes.md to replace them`,
  };
}
