import {
  ClusterGroup,
  ClusterNode,
  ClusterUser,
  SharedFilesystem,
  SLURM_CLUSTER_NAME,
  SlurmCluster,
  USER_ACCESS_LABEL,
  WORKSPACE_OPERATOR_NAME,
  type ClusterGroupObject,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SharedFilesystemObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES, type Manager } from "@cluster-os/kube";
import { createControllerContext, type OperatorContext } from "@cluster-os/kube/operator";
import { addAccessController } from "./access/index.ts";
import { addPodDefaultsController } from "./access/pod-defaults.ts";
import type { WorkspaceContext } from "./context.ts";
import { addEnvironmentController } from "./environments/index.ts";
import { addJupyterHubOperator } from "./jupyter/index.ts";
import { addLimitsController } from "./limits/index.ts";
import { addStorageControllers } from "./storage/index.ts";
import { addUserControllers } from "./users/index.ts";
import { addVolumeControllers } from "./volumes/index.ts";
import { CLAIMS, STORAGE_CLASSES, VOLUMES } from "./volumes/objects.ts";

/** The operator with all of its controllers, ready to run. */
export function createOperator(options: OperatorContext): Manager {
  const context = createContext(options);
  addUserControllers(context);
  addAccessController(context);
  addPodDefaultsController(context);
  addLimitsController(context);
  addStorageControllers(context);
  addVolumeControllers(context);
  addEnvironmentController(context);
  addJupyterHubOperator(context);
  return context.manager;
}

/** Creates the shared context, without any controller. */
export function createContext(options: OperatorContext): WorkspaceContext {
  const context = createControllerContext({ ...options, name: WORKSPACE_OPERATOR_NAME });
  const { watch } = context;
  return {
    ...context,
    clusterNodes: watch(resourceOfDefinition<ClusterNodeObject>(ClusterNode), { keep: withoutMesh }),
    clusterUsers: watch(resourceOfDefinition<ClusterUserObject>(ClusterUser)),
    clusterGroups: watch(resourceOfDefinition<ClusterGroupObject>(ClusterGroup)),
    sharedFilesystems: watch(resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem)),
    slurmClusters: watch(resourceOfDefinition<SlurmClusterObject>(SlurmCluster), {
      selection: { fieldSelector: `metadata.name=${SLURM_CLUSTER_NAME}` },
    }),
    userNamespaces: watch(RESOURCES.namespace, { selection: { labelSelector: USER_ACCESS_LABEL } }),
    claims: watch(CLAIMS),
    volumes: watch(VOLUMES),
    storageClasses: watch(STORAGE_CLASSES),
  };
}

/** The list of peers is the largest part of a ClusterNode, and no controller here reads it. */
function withoutMesh(node: ClusterNodeObject): ClusterNodeObject {
  if (!node.status) return node;
  const { mesh: _, ...status } = node.status;
  return { ...node, status };
}
