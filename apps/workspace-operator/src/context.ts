import type { ClusterNodeObject, ClusterUserObject, SharedFilesystemObject } from "@cluster-os/api";
import type {
  EventRecorder,
  Informer,
  InformerOptions,
  KubeClient,
  KubeObject,
  Manager,
  Resource,
} from "@cluster-os/kube";
import type { OperatorContext } from "@cluster-os/kube/operator";
import type { Controller, ControllerOptions } from "@cluster-os/reconcile/drivers";
import type { Clock, Logger, Rng } from "@cluster-os/std";
import type { Claim, StorageClass, Volume } from "./volumes/objects.ts";

export type WatchOptions<T extends KubeObject> = Pick<
  InformerOptions<T>,
  "selection" | "indexers" | "keep" | "keepManagedFields"
>;

/** What the controllers of workspace-operator share. Controllers start when every informer has synced and this replica leads. */
export interface WorkspaceContext {
  readonly manager: Manager;
  readonly client: KubeClient;
  /** Whole ClusterNodes, except for `status.mesh`. */
  readonly clusterNodes: Informer<ClusterNodeObject>;
  readonly clusterUsers: Informer<ClusterUserObject>;
  readonly sharedFilesystems: Informer<SharedFilesystemObject>;
  readonly claims: Informer<Claim>;
  readonly volumes: Informer<Volume>;
  readonly storageClasses: Informer<StorageClass>;
  readonly events: EventRecorder;
  readonly metrics: Pick<OperatorContext["metrics"], "show">;
  /** Creates another informer and adds it to the manager. The operator needs `list` and `watch` on the resource. */
  readonly watch: <T extends KubeObject>(resource: Resource<T>, options?: WatchOptions<T>) => Informer<T>;
  /** Creates a controller with metrics and a timeout, and adds it to the manager. Connect informers to it with `feed`. */
  readonly addController: (name: string, reconcile: ControllerOptions["reconcile"]) => Controller;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** How many times slower than usual the nodes are. */
  readonly patience: number;
}
