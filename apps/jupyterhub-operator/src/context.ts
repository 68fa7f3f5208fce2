import type { ClusterNodeObject, ClusterUserObject, JupyterHubObject } from "@cluster-os/api";
import type { Informer } from "@cluster-os/kube";
import type { ControllerContext } from "@cluster-os/kube/operator";

/** What the components of jupyterhub-operator share. Informers and controllers run only in the leader. */
export interface JupyterContext extends ControllerContext {
  readonly jupyterHubs: Informer<JupyterHubObject>;
  /** Whole ClusterNodes, except for `status.mesh`. */
  readonly clusterNodes: Informer<ClusterNodeObject>;
  readonly clusterUsers: Informer<ClusterUserObject>;
}
