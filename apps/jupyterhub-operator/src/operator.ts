import {
  ClusterNode,
  ClusterUser,
  JUPYTERHUB_NAMESPACE,
  JUPYTERHUB_OPERATOR_NAME,
  NAMESPACE,
  type ClusterNodeObject,
  type ClusterUserObject,
} from "@cluster-os/api";
import {
  EventRecorder,
  Informer,
  LeaderElector,
  Manager,
  OPERATOR_ELECTION_TIMES,
  patientElection,
  resourceOfDefinition,
} from "@cluster-os/kube";
import type { OperatorContext } from "@cluster-os/kube/operator";
import { Controller } from "@cluster-os/reconcile/drivers";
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

const PAGE_SIZE = 100;
const RECONCILE_TIMEOUT_MS = 30_000;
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
  await startAccountsService(context);
  return context.manager;
}

/** The shared parts without any controller. */
export function createContext(options: OperatorContext): JupyterContext {
  const { client, metrics, identity, listen, onLost, clock, rng, logger, patience = 1 } = options;
  const common = { client, clock, rng, logger };
  const elector = new LeaderElector({
    ...common,
    namespace: NAMESPACE,
    name: JUPYTERHUB_OPERATOR_NAME,
    identity,
    times: patientElection(patience, OPERATOR_ELECTION_TIMES),
    onLost,
  });
  const manager = new Manager({ logger, elector, hasColdStandby: true, metrics, listen, graceMs: GRACE_MS });
  const events = new EventRecorder({
    ...common,
    controller: `cluster-os.dev/${JUPYTERHUB_OPERATOR_NAME}`,
    instance: identity,
  });
  const watch: JupyterContext["watch"] = (resource, more) => {
    const informer = new Informer({
      ...common,
      ...more,
      resource,
      metrics: metrics.informers,
      pageSize: PAGE_SIZE,
    });
    manager.addInformer(informer);
    return informer;
  };
  const addController: JupyterContext["addController"] = (
    name,
    reconcile,
    timeoutMs = RECONCILE_TIMEOUT_MS,
  ) => {
    const controller = new Controller({
      name,
      reconcile,
      timeoutMs: timeoutMs * patience,
      clock,
      rng,
      logger,
      metrics: metrics.ofController(name),
    });
    manager.addController(controller);
    return controller;
  };
  return {
    ...common,
    manager,
    events,
    patience,
    watch,
    addController,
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
