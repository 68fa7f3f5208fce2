/** What the steps of the SlurmCluster's reconcile pass share. */
import {
  NAMESPACE,
  readSlurmLease,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  slurmLeaseName,
  type ClusterNodeObject,
  type SlurmClusterObject,
  type SlurmClusterSpec,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import {
  resourceOfDefinition,
  type ConfigMap,
  type EventRecorder,
  type KubeClient,
  type Lease,
  type Node,
  type Resource,
  type Store,
} from "@cluster-os/kube";
import type { Clock, Logger, Rng, Timeouts } from "@cluster-os/std";
import type { LeaseMonitor } from "./lease-monitor.ts";
import type { NodeInfo } from "./plan/node-info.ts";

export const SLURM_CLUSTER: Resource<SlurmClusterObject> =
  resourceOfDefinition<SlurmClusterObject>(SlurmCluster);
export const FIELD_MANAGER = "cluster-os-slurm-operator";
/** The store key of the controller's Lease. */
export const CONTROLLER_LEASE = `${NAMESPACE}/${slurmLeaseName(SLURM_CLUSTER_NAME)}`;

export interface SlurmReconcilerOptions {
  readonly client: KubeClient;
  readonly slurmClusters: Pick<Store<SlurmClusterObject>, "get">;
  readonly clusterNodes: Pick<Store<ClusterNodeObject>, "list">;
  readonly nodes: Pick<Store<Node>, "get">;
  readonly environments: Pick<Store<SoftwareEnvironmentObject>, "list">;
  readonly leases: Pick<Store<Lease>, "get">;
  /** The ConfigMaps that record revoked nodes. */
  readonly revocations: Pick<Store<ConfigMap>, "list">;
  readonly leaseMonitor: LeaseMonitor;
  readonly events: Pick<EventRecorder, "record">;
  readonly timeouts: Timeouts;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** The state that one reconcile pass has observed. */
export interface Observed {
  readonly cluster: SlurmClusterObject;
  readonly spec: SlurmClusterSpec;
  readonly nodeInfos: readonly NodeInfo[];
  readonly nowMs: number;
}

/** Returns the holder of the controller's Lease. It reads the cache, so the result can change during a reconcile pass. */
export function leaseHolder({ leases }: SlurmReconcilerOptions): string | undefined {
  return readSlurmLease(leases.get(CONTROLLER_LEASE))?.holder;
}

export function recordEvent(
  { events }: SlurmReconcilerOptions,
  cluster: SlurmClusterObject,
  reason: string,
  note: string,
  type: "Normal" | "Warning" = "Normal",
): void {
  events.record(cluster, { type, reason, action: "Reconcile", note });
}
