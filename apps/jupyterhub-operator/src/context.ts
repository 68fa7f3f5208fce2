import type { ClusterNodeObject, ClusterUserObject, JupyterHubObject } from "@cluster-os/api";
import type {
  EventRecorder,
  Informer,
  InformerOptions,
  KubeClient,
  KubeObject,
  Manager,
  Resource,
} from "@cluster-os/kube";
import type { Controller, ControllerOptions } from "@cluster-os/reconcile/drivers";
import type { Clock, Logger, Rng } from "@cluster-os/std";

export type WatchOptions<T extends KubeObject> = Pick<
  InformerOptions<T>,
  "selection" | "indexers" | "keep" | "keepManagedFields"
>;

/** What the parts of jupyterhub-operator share. Informers and controllers run only in the leader. */
export interface JupyterContext {
  readonly manager: Manager;
  readonly client: KubeClient;
  readonly jupyterHubs: Informer<JupyterHubObject>;
  /** Whole ClusterNodes, except for `status.mesh`. */
  readonly clusterNodes: Informer<ClusterNodeObject>;
  readonly clusterUsers: Informer<ClusterUserObject>;
  readonly events: EventRecorder;
  /** Creates another informer and adds it to the manager. The operator needs `list` and `watch` on the resource. */
  readonly watch: <T extends KubeObject>(resource: Resource<T>, options?: WatchOptions<T>) => Informer<T>;
  /** Creates a controller and adds it to the manager. `timeoutMs` (default 30 s) is multiplied by the timeout scale. */
  readonly addController: (
    name: string,
    reconcile: ControllerOptions["reconcile"],
    timeoutMs?: number,
  ) => Controller;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** How many times slower than usual the nodes are. */
  readonly patience: number;
}
