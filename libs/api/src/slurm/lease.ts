import { z } from "zod";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY, NAMESPACE } from "../objects/names.ts";
import { slurmLeaseName } from "./names.ts";

/**
 * Determines which node may run slurmctld. All updates use optimistic concurrency: the operator names a new
 * holder only on the version that it saw expire, and the holder renews only a version that names it. The
 * SlurmCluster's status mirrors this object for display.
 */
export interface SlurmLease {
  /** Increases with every election. */
  readonly epoch: number;
  /**
   * The ClusterNode that may run slurmctld in this epoch, for `leaseSeconds` after each renewal. Absent
   * during an election.
   */
  readonly holder?: string;
  readonly leaseSeconds: number;
  /** The last renewal, in RFC 3339 with six decimals. Only its changes matter, not its value. */
  readonly renewTime?: string;
  /** The nodes that should store the controller's state, sorted. */
  readonly replicas: readonly string[];
  /** Whether the holder may start with empty state. Permanently false once any controller has saved state. */
  readonly mayFound: boolean;
  /** Requests that the holder save its state, wait for the replicas, stop slurmctld and release the lease. */
  readonly isReleaseWanted: boolean;
  /**
   * An administrator has abandoned the other replicas, so the holder continues from its own. Applies only
   * until it has saved state in this epoch.
   */
  readonly isRecovery?: true;
}

const REPLICAS_ANNOTATION = "cluster-os.dev/slurm-replicas";
const MAY_BOOTSTRAP_ANNOTATION = "cluster-os.dev/slurm-may-found";
const RELEASE_ANNOTATION = "cluster-os.dev/slurm-release";
const RECOVERY_ANNOTATION = "cluster-os.dev/slurm-recovery";

/** Builds the Lease. With `resourceVersion`, the write succeeds only if the object has not changed since. */
export function slurmLeaseObject(cluster: string, lease: SlurmLease, resourceVersion?: string) {
  const { epoch, holder = "", leaseSeconds, renewTime, replicas, mayFound, isReleaseWanted } = lease;
  return {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: {
      name: slurmLeaseName(cluster),
      namespace: NAMESPACE,
      labels: MANAGED_BY,
      annotations: {
        [REPLICAS_ANNOTATION]: [...replicas].sort().join(","),
        ...(mayFound && { [MAY_BOOTSTRAP_ANNOTATION]: "true" }),
        ...(isReleaseWanted && { [RELEASE_ANNOTATION]: "true" }),
        ...(lease.isRecovery && { [RECOVERY_ANNOTATION]: "true" }),
      },
      ...(resourceVersion !== undefined && { resourceVersion }),
    },
    spec: {
      holderIdentity: holder,
      leaseDurationSeconds: leaseSeconds,
      leaseTransitions: epoch,
      ...(renewTime !== undefined && { renewTime }),
    },
  } satisfies PlainObject;
}

const LeaseShape = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
  spec: z.object({
    holderIdentity: z.string().default(""),
    leaseDurationSeconds: z.int().min(1),
    leaseTransitions: z.int().min(1),
    renewTime: z.string().optional(),
  }),
});

/** Parses the Lease. Returns undefined if it is malformed, in which case no node may run slurmctld. */
export function readSlurmLease(object: unknown): SlurmLease | undefined {
  const { data: parsed } = LeaseShape.safeParse(object);
  if (!parsed) return undefined;
  const { holderIdentity, leaseDurationSeconds, leaseTransitions, renewTime } = parsed.spec;
  const { annotations } = parsed.metadata;
  return {
    epoch: leaseTransitions,
    ...(holderIdentity !== "" && { holder: holderIdentity }),
    leaseSeconds: leaseDurationSeconds,
    ...(renewTime !== undefined && { renewTime }),
    replicas: (annotations[REPLICAS_ANNOTATION] ?? "").split(",").filter((name) => name !== ""),
    mayFound: annotations[MAY_BOOTSTRAP_ANNOTATION] === "true",
    isReleaseWanted: annotations[RELEASE_ANNOTATION] === "true",
    ...(annotations[RECOVERY_ANNOTATION] === "true" && { isRecovery: true }),
  };
}
