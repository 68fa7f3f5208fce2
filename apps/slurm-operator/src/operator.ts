import { isDeepStrictEqual } from "node:util";
import {
  ClusterNode,
  ClusterUser,
  isEnabledUser,
  JupyterHub,
  NAMESPACE,
  REVOKED_LABEL,
  SLURM_CLUSTER_NAME,
  SLURM_OPERATOR_NAME,
  readSlurmLease,
  slurmLeaseName,
  SoftwareEnvironment,
  type ClusterNodeObject,
  type ClusterUserObject,
  type SlurmClusterObject,
  type SlurmTokenObject,
  type SoftwareEnvironmentObject,
} from "@cluster-os/api";
import {
  EventRecorder,
  Informer,
  keyOf,
  LeaderElector,
  Manager,
  patientElection,
  resourceOfDefinition,
  RESOURCES,
  type Change,
  type ElectionTimes,
  type KubeObject,
  type Lease,
  type ManagedController,
} from "@cluster-os/kube";
import type { OperatorContext } from "@cluster-os/kube/operator";
import { Controller } from "@cluster-os/reconcile/drivers";
import { trimClusterNode, trimEnvironment, trimNode } from "./trim.ts";
import { slurmMetrics } from "./metrics.ts";
import { requiredVersionOf } from "./plan/environments.ts";
import { withRestForJupyter } from "./plan/rest.ts";
import { CONTROLLER_LEASE, SLURM_CLUSTER, SlurmReconciler } from "./reconciler.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import { SLURM_TOKEN, TokenReconciler } from "./token-reconciler.ts";

const NAME = "slurmcluster";
const TOKENS_NAME = "slurmtoken";
const PAGE_SIZE = 100;
/**
 * Shorter than the times of Kubernetes' own components, because a failed node may have run both slurmctld and the leading
 * operator, and jobs then wait for the standby to take over. If one request is lost with an API server, there is still time for a
 * retry.
 */
const ELECTION: ElectionTimes = { leaseMs: 10_000, renewDeadlineMs: 7000, retryMs: 1200 };

/** Creates the operator's informers, controllers and leader election, ready to run. */
export function createOperator(context: OperatorContext): Manager {
  const { client, metrics, identity, node, listen, patience = 1, onLost, clock, rng, logger } = context;
  const common = { client, clock, rng, logger };
  const watching = { ...common, metrics: metrics.informers };
  // Watching by name allows RBAC to grant access by name.
  const slurmClusters = new Informer({
    ...watching,
    resource: SLURM_CLUSTER,
    selection: { fieldSelector: `metadata.name=${SLURM_CLUSTER_NAME}` },
  });
  const clusterNodes = new Informer({
    ...watching,
    resource: resourceOfDefinition<ClusterNodeObject>(ClusterNode),
    keep: trimClusterNode,
    pageSize: PAGE_SIZE,
  });
  const nodes = new Informer({
    ...watching,
    resource: RESOURCES.node,
    keep: trimNode,
    pageSize: PAGE_SIZE,
  });
  const leases = new Informer({
    ...watching,
    resource: RESOURCES.lease,
    selection: { namespace: NAMESPACE, fieldSelector: `metadata.name=${slurmLeaseName(SLURM_CLUSTER_NAME)}` },
  });
  const revocations = new Informer({
    ...watching,
    resource: RESOURCES.configMap,
    selection: { namespace: NAMESPACE, labelSelector: REVOKED_LABEL },
  });
  const tokens = new Informer<SlurmTokenObject>({ ...watching, resource: SLURM_TOKEN, pageSize: PAGE_SIZE });
  const clusterUsers = new Informer({
    ...watching,
    resource: resourceOfDefinition<ClusterUserObject>(ClusterUser),
    pageSize: PAGE_SIZE,
  });
  const jupyterHubs = new Informer({ ...watching, resource: resourceOfDefinition(JupyterHub) });
  const environments = new Informer({
    ...watching,
    resource: resourceOfDefinition<SoftwareEnvironmentObject>(SoftwareEnvironment),
    keep: trimEnvironment,
  });
  const effectiveClusters = {
    get: (key: string) =>
      withRestForJupyter(slurmClusters.store.get(key), jupyterHubs.store.list().length > 0),
  };
  const leaseMonitor = new LeaseMonitor(patience);
  const events = new EventRecorder({
    ...common,
    controller: `cluster-os.dev/${SLURM_OPERATOR_NAME}`,
    instance: identity,
  });
  const { reconcile } = new SlurmReconciler({
    ...common,
    slurmClusters: effectiveClusters,
    clusterNodes: clusterNodes.store,
    nodes: nodes.store,
    environments: environments.store,
    leases: leases.store,
    revocations: revocations.store,
    leaseMonitor,
    events,
    patience,
  });
  const controller = new Controller({
    name: NAME,
    reconcile,
    concurrency: 1,
    timeoutMs: 30_000 * patience,
    clock,
    rng,
    logger,
    metrics: metrics.ofController(NAME),
  });
  const enqueue = (): void => controller.enqueue(SLURM_CLUSTER_NAME);
  for (const { store } of [slurmClusters, clusterNodes, nodes, revocations])
    store.onChange(onDifference(enqueue));
  environments.store.onChange(onDifference(enqueue, requiredVersionOf));
  leases.store.onChange((change) => {
    const { kind, object } = change;
    if (object.metadata.name !== slurmLeaseName(SLURM_CLUSTER_NAME)) return;
    const wasExpired = leaseMonitor.isExpired(clock.now());
    leaseMonitor.observe(kind === "deleted" ? undefined : object, clock.now());
    // The holder renews the Lease every second. A renewal needs a reconcile pass only if the Lease had expired.
    if (wasExpired || !isRenewal(change)) enqueue();
  });
  const tokenController = new Controller({
    name: TOKENS_NAME,
    reconcile: new TokenReconciler({
      ...common,
      tokens: tokens.store,
      slurmClusters: effectiveClusters,
      clusterNodes: clusterNodes.store,
      clusterUsers: clusterUsers.store,
    }).reconcile,
    timeoutMs: 30_000 * patience,
    clock,
    rng,
    logger,
    metrics: metrics.ofController(TOKENS_NAME),
  });
  const enqueueTokens = (): void => {
    for (const token of tokens.store.list()) tokenController.enqueue(keyOf(token.metadata));
  };
  tokens.store.onChange(({ object }) => tokenController.enqueue(keyOf(object.metadata)));
  // Tokens depend on the users, on whether the REST API is enabled, and on key rotations, which the status shows.
  slurmClusters.store.onChange(onDifference(enqueueTokens, viewForTokens));
  clusterNodes.store.onChange(onDifference(enqueueTokens, loadedKeyGenerationOf));
  clusterUsers.store.onChange(onDifference(enqueueTokens, accessOf));
  jupyterHubs.store.onChange(({ kind }) => {
    if (kind === "updated") return;
    enqueue();
    enqueueTokens();
  });
  const elector = new LeaderElector({
    ...common,
    namespace: NAMESPACE,
    name: SLURM_OPERATOR_NAME,
    identity,
    times: patientElection(patience, ELECTION),
    // The leader should not share a node with slurmctld. Losing both would delay the failover by another lease duration.
    isMisplaced: () => {
      const holder = readSlurmLease(leases.store.get(CONTROLLER_LEASE))?.holder;
      return holder !== undefined && holder === node;
    },
    onLost,
    onAnswer: () => leaseMonitor.recordApiResponse(clock.now()),
  });
  for (const observable of slurmMetrics(() =>
    elector.isLeader ? slurmClusters.store.get(SLURM_CLUSTER_NAME)?.status : undefined,
  ))
    metrics.show(observable);
  // The standby runs its informers, so that it already knows the age of the controller's Lease when it takes over.
  const manager = new Manager({ logger, elector, metrics, listen });
  manager.addInformer(
    slurmClusters,
    clusterNodes,
    nodes,
    leases,
    revocations,
    tokens,
    clusterUsers,
    jupyterHubs,
    environments,
  );
  manager.addController(
    whileLeading(controller, enqueue, () => events.flush()),
    whileLeading(tokenController, enqueueTokens),
  );
  return manager;
}

/** Returns whether a change to the controller's Lease only updated its renewal time. */
function isRenewal(change: Change<Lease>): boolean {
  if (change.kind !== "updated") return false;
  const contents = (lease: Lease) => ({ ...readSlurmLease(lease), renewTime: undefined });
  return isDeepStrictEqual(contents(change.object), contents(change.previous));
}

/** Wraps a controller so that it enqueues everything on start, and calls `flush` after it has stopped. */
function whileLeading(
  controller: Controller,
  enqueue: () => void,
  flush: () => Promise<void> = async () => undefined,
): ManagedController {
  return {
    name: controller.name,
    get isHealthy() {
      return controller.isHealthy;
    },
    start: () => {
      controller.start();
      enqueue();
    },
    stop: async (graceMs) => {
      await controller.stop(graceMs);
      await flush();
    },
  };
}

/**
 * Returns the object without its resourceVersion. Most node updates then compare equal, because they change only trimmed fields.
 */
function wholeView({ metadata: { resourceVersion: _, ...metadata }, ...rest }: KubeObject): unknown {
  return { metadata, ...rest };
}

/** Returns the part of a SlurmCluster that tokens depend on. The full status changes with every job. */
function viewForTokens({ spec, status }: KubeObject & Pick<SlurmClusterObject, "spec" | "status">): unknown {
  const { current, madeAt } = status?.keys ?? {};
  return { spec, current, madeAt, controller: status?.activeController?.node };
}

/** The part of a ClusterUser that tokens depend on. */
function accessOf(user: ClusterUserObject): unknown {
  return [isEnabledUser(user), user.spec?.disabled];
}

/** Returns the generation of the token key that a node's slurmctld has loaded, or undefined if slurmctld is not running there. */
function loadedKeyGenerationOf({ status }: ClusterNodeObject): number | undefined {
  const { running, tokenKeyGeneration } = status?.slurm?.controller ?? {};
  return running === true ? tokenKeyGeneration : undefined;
}

/** Returns a change handler that calls `enqueue`, except for updates that leave `view` unchanged. */
function onDifference<T extends KubeObject>(enqueue: () => void, view: (object: T) => unknown = wholeView) {
  return (change: Change<T>): void => {
    if (change.kind === "updated" && isDeepStrictEqual(view(change.object), view(change.previous))) return;
    enqueue();
  };
}
