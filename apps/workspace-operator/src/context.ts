import type {
  ClusterGroupObject,
  ClusterNodeObject,
  ClusterUserObject,
  SharedFilesystemObject,
  SlurmClusterObject,
} from "@cluster-os/api";
import type { AnyObject, Informer } from "@cluster-os/kube";
import type { ControllerContext } from "@cluster-os/kube/operator";
import type { Claim, StorageClass, Volume } from "./volumes/objects.ts";

/** What the controllers of workspace-operator share. */
export interface WorkspaceContext extends ControllerContext {
  /** Whole ClusterNodes, except for `status.mesh`. */
  readonly clusterNodes: Informer<ClusterNodeObject>;
  readonly clusterUsers: Informer<ClusterUserObject>;
  readonly clusterGroups: Informer<ClusterGroupObject>;
  readonly sharedFilesystems: Informer<SharedFilesystemObject>;
  readonly slurmClusters: Informer<SlurmClusterObject>;
  readonly userNamespaces: Informer<AnyObject>;
  readonly claims: Informer<Claim>;
  readonly volumes: Informer<Volume>;
  readonly storageClasses: Informer<StorageClass>;
}
