import type { ClusterNodeStatus, Condition } from "@cluster-os/api";
import type { KubeClient, KubeObject, Resource } from "@cluster-os/kube";
import type { Trigger } from "@cluster-os/reconcile";
import type { LoopSpec } from "@cluster-os/reconcile/drivers";
import type { Clock, Logger, Rng, Timeouts } from "@cluster-os/std";
import type { Credentials } from "../access.ts";

/** A role's name is also its field in the ClusterNode's status. */
export type RoleName = "accounts" | "environments" | "ingress" | "jupyter" | "mounts" | "slurm" | "storage";

/** A role's part of the ClusterNode's status: `{ storage: ... }` for the role `storage`, or `{}` to report nothing. */
export type RoleStatus = Partial<Pick<ClusterNodeStatus, RoleName>>;

/** A condition without its times and generation, which the reporter adds. */
export type RoleCondition = Pick<Condition, "type" | "status" | "reason" | "message">;

/**
 * One feature's work on a node. All roles share the process that renews slurmctld's fencing deadline, so a role must not
 * block, and must not touch /home, /shared or any other path that can be a network mount.
 *
 * The status, the conditions and the readiness may change only in a pass. They are compared after each pass, and a change
 * triggers the loops that depend on them.
 */
export interface NodeRole {
  readonly name: RoleName;
  /**
   * Called once, when the API can be used. A loop that sets `everyMs` counts its periods from the start of a pass, and retries a
   * failed pass within `everyMs`.
   */
  loops(): readonly LoopSpec[];
  /** Undefined until the role has observed the node: the status that was reported last stays. */
  status(): RoleStatus | undefined;
  /** The role's conditions; one that is left out is removed. Undefined keeps those that were reported last. */
  conditions(): readonly RoleCondition[] | undefined;
  /** slurmd does not start while this is false. A slurmd that already runs is not stopped. Default: true. */
  isReadyForJobs?(): boolean;
  /** Called after the loops have ended, while the API can still be used. Must finish within four seconds. */
  stop(): Promise<void>;
}

/** This node, as its bootstrap daemon reports it. */
export interface Self {
  readonly name: string;
  /** Mesh address; absent before the mesh is up. */
  readonly address?: string | undefined;
  /** The mesh's network as a CIDR; absent before the mesh is up. */
  readonly meshNetwork?: string | undefined;
}

/** A cache that follows the API across certificate renewals, and keeps its content while the API is down. */
export interface Watched<T> {
  /** False until the API has responded once. Until then, a missing object does not mean that it was deleted. */
  readonly hasSynced: boolean;
  /** True if it never synced and the API returns Forbidden or NotFound: the cluster's RBAC or CRDs are older than this agent. */
  readonly isDenied: boolean;
  readonly value: T;
  /** Fires when any of the other fields may have changed. */
  readonly changed: Trigger;
}

/** The Kubernetes API, as this node's agent. Namespaced resources are in the namespace cluster-os. */
export interface RoleApi {
  /** Watches one object until node-agent stops. Roles that watch the same object share one watch. */
  readonly watch: <T extends KubeObject>(resource: Resource<T>, name: string) => Watched<T | undefined>;
  /** Watches all objects of a resource. */
  readonly watchAll: <T extends KubeObject>(resource: Resource<T>) => Watched<readonly T[]>;
  /** Runs `action` with the current connection. For use in loops and `stop`. */
  readonly useClient: <T>(action: (client: KubeClient) => Promise<T>) => Promise<T>;
}

export interface RoleContext extends RoleApi {
  /** Rejects if the bootstrap daemon has never responded. */
  readonly self: (signal: AbortSignal) => Promise<Self>;
  readonly selfChanged: Trigger;
  /** The mesh address of a node; undefined if it is not a member. */
  readonly meshAddressOf: (name: string) => string | undefined;
  /** The current client certificate; undefined before the first. */
  readonly credentials: () => Credentials | undefined;
  /** The roles that have not yet prepared the node for jobs. */
  readonly notReadyForJobs: () => readonly RoleName[];
  readonly readinessChanged: Trigger;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly timeouts: Timeouts;
}

/** Resolves to undefined where the feature is not installed. It must not wait for the API or for `self`. */
export type OpenRole = (context: RoleContext) => Promise<NodeRole | undefined>;
