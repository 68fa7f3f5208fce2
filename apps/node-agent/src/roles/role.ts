import type { ClusterNodeStatus, Condition } from "@cluster-os/api";
import type { KubeClient, KubeObject, Resource } from "@cluster-os/kube";
import type { Clock, Logger, Rng } from "@cluster-os/std";

/** A role's name is also its field in the ClusterNode's status. */
export type RoleName = "accounts" | "environments" | "jupyter" | "slurm" | "storage";

/** A role's part of the ClusterNode's status: `{ storage: ... }` for the role `storage`, or `{}` to report nothing. */
export type RoleStatus = Partial<Pick<ClusterNodeStatus, RoleName>>;

/** A condition without its times and generation, which the reporter adds. */
export type RoleCondition = Pick<Condition, "type" | "status" | "reason" | "message">;

/** Work that repeats. Loops do not wait for each other. A round that throws is logged and retried with backoff. */
export interface RoleLoop {
  readonly name: string;
  /** Pause between rounds, in milliseconds. It is not multiplied by `patience`. */
  readonly everyMs: number;
  /** May return another pause before the next round. */
  readonly round: (signal: AbortSignal) => Promise<number | void>;
}

/**
 * One feature's work on a node. All roles share the process that renews slurmctld's fencing deadline, so a role must not
 * block, and must not touch /home, /shared or any other path that can be a network mount.
 */
export interface NodeRole {
  readonly name: RoleName;
  /** Called once, when the API can be used. */
  loops(): readonly RoleLoop[];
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
  /** False until the API has answered once. Until then, a missing object does not mean that it was deleted. */
  readonly hasSynced: boolean;
  /** True if it never synced and the API answers Forbidden or NotFound: the cluster's RBAC or CRDs are older than this agent. */
  readonly isRefused: boolean;
  readonly value: T;
}

/** The Kubernetes API, as this node's agent. Namespaced resources are in the namespace cluster-os. */
export interface RoleApi {
  /** Watches one object until node-agent stops. Each call starts a watch, so keep the result. */
  readonly watch: <T extends KubeObject>(resource: Resource<T>, name: string) => Watched<T | undefined>;
  /** Watches all objects of a resource. */
  readonly watchAll: <T extends KubeObject>(resource: Resource<T>) => Watched<readonly T[]>;
  /** Runs `act` with the current connection. For use in loops and `stop`. */
  readonly useClient: <T>(act: (client: KubeClient) => Promise<T>) => Promise<T>;
}

export interface RoleContext extends RoleApi {
  /** Rejects if the bootstrap daemon has never answered. */
  readonly self: (signal: AbortSignal) => Promise<Self>;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** How many times slower than usual the machine is. Multiply timeouts by it. */
  readonly patience: number;
}

/** Resolves to undefined where the feature is not installed. It must not wait for the API or for `self`. */
export type OpenRole = (context: RoleContext) => Promise<NodeRole | undefined>;
