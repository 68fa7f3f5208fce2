import {
  ClusterNode,
  ClusterUser,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_OPERATOR_NAME,
  type ClusterNodeObject,
  type ClusterUserObject,
} from "@cluster-os/api";
import { resourceOfDefinition, type Manager } from "@cluster-os/kube";
import { createControllerContext, type OperatorContext } from "@cluster-os/kube/operator";
import { startAccountsService } from "./accounts/index.ts";
import type { JupyterContext } from "./context.ts";
import { addDefaultController } from "./default-hub.ts";
import { HUB_URL, HubApi } from "./hub/api.ts";
import { addStatusController } from "./hub/status.ts";
import { addTrialController } from "./hub/trials.ts";
import { addUidController } from "./notebook-uids.ts";
import { JUPYTER_HUBS } from "./objects.ts";
import { addStuckPodRemover, trimPod, PODS } from "./pods.ts";
import { Helm } from "./release/helm.ts";
import type { Installation } from "./release/installation.ts";
import { addReleaseController } from "./release/reconciler.ts";
import { addTlsController } from "./tls/index.ts";

/** A release that is cut short is recovered by the next leader, so a stopping operator does not wait for it. */
const GRACE_MS = 2000;

export interface OperatorOptions {
  readonly installation: Installation;
  /** The kubeconfig for helm. */
  readonly kubeconfig: string;
}

/** The operator with all of its controllers, ready to run. The accounts service is already listening. */
export async function createOperator(options: OperatorContext, more: OperatorOptions): Promise<Manager> {
  const context = createContext(options);
  const pods = context.watch(PODS, {
    selection: {
      namespace: JUPYTERHUB_NAMESPACE,
      labelSelector: "app.kubernetes.io/name=jupyterhub,component in (hub,proxy)",
    },
    keep: trimPod,
  });
  const { installation, kubeconfig } = more;
  const hub = new HubApi(context, HUB_URL);
  addDefaultController(context);
  addUidController(context);
  addStuckPodRemover(context, pods);
  addReleaseController(context, { installation, helm: new Helm(installation, kubeconfig), hub, pods });
  addStatusController(context, { hub, pods, frontDoor: addTlsController(context) });
  addTrialController(context, hub);
  const accounts = await startAccountsService(context);
  return context.manager.addCleanup(() => accounts.close());
}

/** Creates the shared context, without any controller. */
export function createContext(options: OperatorContext): JupyterContext {
  const context = createControllerContext({ ...options, name: JUPYTERHUB_OPERATOR_NAME, graceMs: GRACE_MS });
  const { watch } = context;
  return {
    ...context,
    jupyterHubs: watch(JUPYTER_HUBS, { keepManagedFields: true }),
    clusterNodes: watch(resourceOfDefinition<ClusterNodeObject>(ClusterNode), { keep: withoutMesh }),
    clusterUsers: watch(resourceOfDefinition<ClusterUserObject>(ClusterUser)),
  };
}

/** The list of peers is the largest part of a ClusterNode, and no controller here reads it. */
function withoutMesh(node: ClusterNodeObject): ClusterNodeObject {
  if (!node.status) return node;
  const { mesh: _, ...status } = node.status;
  return { ...node, status };
}
