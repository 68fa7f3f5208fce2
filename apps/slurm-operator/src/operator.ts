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
  keyOf,
  resourceOfDefinition,
  RESOURCES,
  type Change,
  type ElectionTimes,
  type KubeObject,
  type Lease,
  type Manager,
} from "@cluster-os/kube";
import { createControllerContext, type OperatorContext } from "@cluster-os/kube/operator";
import { trimClusterNode, trimEnvironment, trimNode } from "./trim.ts";
import { slurmMetrics } from "./metrics.ts";
import { requiredVersionsOf } from "./plan/environments.ts";
import { withRestForJupyter } from "./plan/rest.ts";
import { PODS, trimPod } from "./pool/pods.ts";
import { PoolReconciler } from "./pool/reconciler.ts";
import { CONTROLLER_LEASE, SLURM_CLUSTER } from "./context.ts";
import { SlurmReconciler } from "./reconciler.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import { SLURM_TOKEN, TokenReconciler } from "./token-reconciler.ts";

/**
 * Shorter than the times of Kubernetes' own components, because a failed node may have run both slurmctld and the leading
 * operator, and jobs then wait for the standby to take over. If one request is lost with an API server, there is still time for a
 * retry.
 */
const ELECTION: ElectionTimes = { leaseMs: 10_000, renewDeadlineMs: 7000, retryMs: 1200 };

/** Creates the operator's informers, controllers and leader election, ready to run. */
export function createOperator(options: OperatorContext): Manager {
  const context = createControllerContext({
    ...options,
    name: SLURM_OPERATOR_NAME,
    electionTimes: ELECTION,
    // The standby runs its informers, so that it already knows the age of the controller's Lease when it takes over.
    hasColdStandby: false,
    // The leader should not share a node with slurmctld. Losing both would delay the failover by another lease duration.
    isMisplaced: (): boolean => {
      const holder = readSlurmLease(leases.store.get(CONTROLLER_LEASE))?.holder;
      return holder !== undefined && holder === options.node;
    },
    onAnswer: (): void => leaseMonitor.recordApiResponse(clock.now()),
  });
  const { watch, addController, elector, metrics, clock } = context;
  // Watching by name allows RBAC to grant access by name.
  const slurmClusters = watch(SLURM_CLUSTER, {
    selection: { fieldSelector: `metadata.name=${SLURM_CLUSTER_NAME}` },
  });
  const clusterNodes = watch(resourceOfDefinition<ClusterNodeObject>(ClusterNode), { keep: trimClusterNode });
  const nodes = watch(RESOURCES.node, { keep: trimNode });
  const leases = watch(RESOURCES.lease, {
    selection: { namespace: NAMESPACE, fieldSelector: `metadata.name=${slurmLeaseName(SLURM_CLUSTER_NAME)}` },
  });
  const revocations = watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, labelSelector: REVOKED_LABEL },
  });
  const tokens = watch<SlurmTokenObject>(SLURM_TOKEN);
  const clusterUsers = watch(resourceOfDefinition<ClusterUserObject>(ClusterUser));
  const jupyterHubs = watch(resourceOfDefinition(JupyterHub));
  const environments = watch(resourceOfDefinition<SoftwareEnvironmentObject>(SoftwareEnvironment), {
    keep: trimEnvironment,
  });
  const effectiveClusters = {
    get: (key: string) =>
      withRestForJupyter(slurmClusters.store.get(key), jupyterHubs.store.list().length > 0),
  };
  const leaseMonitor = new LeaseMonitor(context.timeouts);
  const { reconcile } = new SlurmReconciler({
    ...context,
    slurmClusters: effectiveClusters,
    clusterNodes: clusterNodes.store,
    nodes: nodes.store,
    environments: environments.store,
    leases: leases.store,
    revocations: revocations.store,
    leaseMonitor,
  });
  const enqueue = (): void => controller.enqueue(SLURM_CLUSTER_NAME);
  const controller = addController("slurmcluster", reconcile, { onStart: enqueue });
  for (const { store } of [slurmClusters, clusterNodes, nodes, revocations])
    store.onChange(onDifference<KubeObject>(enqueue));
  environments.store.onChange(onDifference(enqueue, requiredVersionsOf));
  leases.store.onChange((change) => {
    const { kind, object } = change;
    if (object.metadata.name !== slurmLeaseName(SLURM_CLUSTER_NAME)) return;
    const wasExpired = leaseMonitor.isExpired(clock.now());
    leaseMonitor.observe(kind === "deleted" ? undefined : object, clock.now());
    // The holder renews the Lease every second. A renewal needs a reconcile pass only if the Lease had expired.
    if (wasExpired || !isRenewal(change)) enqueue();
  });
  const tokenReconciler = new TokenReconciler({
    ...context,
    tokens: tokens.store,
    slurmClusters: effectiveClusters,
    clusterNodes: clusterNodes.store,
    clusterUsers: clusterUsers.store,
  });
  const enqueueTokens = (): void => {
    for (const token of tokens.store.list()) tokenController.enqueue(keyOf(token.metadata));
  };
  const tokenController = addController("slurmtoken", tokenReconciler.reconcile, { onStart: enqueueTokens });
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
  const pods = watch(PODS, { keep: trimPod });
  const poolReconciler = new PoolReconciler({
    ...context,
    pods: pods.store,
    slurmClusters: slurmClusters.store,
    nodes: nodes.store,
    clusterNodes: clusterNodes.store,
    clusterUsers: clusterUsers.store,
  });
  const enqueuePool = (): void => poolController.enqueue(SLURM_CLUSTER_NAME);
  const poolController = addController("pool", poolReconciler.reconcile, { onStart: enqueuePool });
  for (const { store } of [pods, nodes]) store.onChange(onDifference(enqueuePool));
  clusterNodes.store.onChange(onDifference(enqueuePool, ({ status }) => status?.slurm?.pool));
  for (const observable of slurmMetrics(() =>
    elector.isLeader ? slurmClusters.store.get(SLURM_CLUSTER_NAME)?.status : undefined,
  ))
    metrics.show(observable);
  return context.manager;
}

/** Returns whether a change to the controller's Lease only updated its renewal time. */
function isRenewal(change: Change<Lease>): boolean {
  if (change.kind !== "updated") return false;
  const contents = (lease: Lease) => ({ ...readSlurmLease(lease), renewTime: undefined });
  return isDeepStrictEqual(contents(change.object), contents(change.previous));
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
