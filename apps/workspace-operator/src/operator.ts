import {
  ClusterNode,
  ClusterUser,
  NAMESPACE,
  SharedFilesystem,
  WORKSPACE_OPERATOR_NAME,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SharedFilesystemObject,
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
import { addAccessController } from "./access/index.ts";
import { addPodDefaultsController } from "./access/pod-defaults.ts";
import type { WorkspaceContext } from "./context.ts";
import { addEnvironmentController } from "./environments/index.ts";
import { addJupyterHubOperator } from "./jupyter/index.ts";
import { addStorageControllers } from "./storage/index.ts";
import { addUserControllers } from "./users/index.ts";
import { addVolumeControllers } from "./volumes/index.ts";
import { CLAIMS, STORAGE_CLASSES, VOLUMES } from "./volumes/objects.ts";

/** A page is in memory as text first, and a ClusterNode can be tens of kilobytes. */
const PAGE_SIZE = 100;
const RECONCILE_TIMEOUT_MS = 30_000;

/** The operator with all of its controllers, ready to run. */
export function createOperator(options: OperatorContext): Manager {
  const context = createContext(options);
  addUserControllers(context);
  addAccessController(context);
  addPodDefaultsController(context);
  addStorageControllers(context);
  addVolumeControllers(context);
  addEnvironmentController(context);
  addJupyterHubOperator(context);
  return context.manager;
}

/** The shared parts without any controller. */
export function createContext(options: OperatorContext): WorkspaceContext {
  const { client, metrics, identity, listen, onLost, clock, rng, logger, patience = 1 } = options;
  const common = { client, clock, rng, logger };
  const elector = new LeaderElector({
    ...common,
    namespace: NAMESPACE,
    name: WORKSPACE_OPERATOR_NAME,
    identity,
    times: patientElection(patience, OPERATOR_ELECTION_TIMES),
    onLost,
  });
  const manager = new Manager({ logger, elector, hasColdStandby: true, metrics, listen });
  const events = new EventRecorder({
    ...common,
    controller: `cluster-os.dev/${WORKSPACE_OPERATOR_NAME}`,
    instance: identity,
  });
  const watch: WorkspaceContext["watch"] = (resource, more) => {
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
  const addController: WorkspaceContext["addController"] = (name, reconcile) => {
    const controller = new Controller({
      name,
      reconcile,
      timeoutMs: RECONCILE_TIMEOUT_MS * patience,
      clock,
      rng,
      logger,
      metrics: metrics.ofController(name),
    });
    manager.addController({
      name,
      get isHealthy() {
        return controller.isHealthy;
      },
      start: () => controller.start(),
      stop: async (graceMs) => {
        await controller.stop(graceMs);
        await events.flush();
      },
    });
    return controller;
  };
  return {
    ...common,
    manager,
    events,
    metrics,
    patience,
    watch,
    addController,
    clusterNodes: watch(resourceOfDefinition<ClusterNodeObject>(ClusterNode), { keep: withoutMesh }),
    clusterUsers: watch(resourceOfDefinition<ClusterUserObject>(ClusterUser)),
    sharedFilesystems: watch(resourceOfDefinition<SharedFilesystemObject>(SharedFilesystem)),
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
