import { isDeepStrictEqual } from "node:util";
import { NAMESPACE, nodeOfAgentLease, OPERATOR_NAME } from "@cluster-os/api";
import {
  EventRecorder,
  feed,
  Informer,
  LeaderElector,
  Manager,
  OPERATOR_ELECTION_TIMES,
  patientElection,
  RESOURCES,
  type Change,
  type Node,
} from "@cluster-os/kube";
import type { OperatorContext } from "@cluster-os/kube/operator";
import { Controller } from "@cluster-os/reconcile/drivers";
import { addAddonControllers } from "./addons/controllers.ts";
import { CLUSTER_NODE } from "./executor.ts";
import { Heartbeats } from "./heartbeats.ts";
import { trimClusterNode, trimNode } from "./trim.ts";
import { NodeReconciler } from "./reconciler.ts";

const NAME = "clusternode";
/** A Node on a busy host is about 30 KB of JSON, and the operator has little memory. */
const PAGE_SIZE = 100;

export interface OperatorOptions extends OperatorContext {
  /** Fails a watch that receives no data for this many milliseconds. Default: the informer's default. */
  readonly inactivityMs?: number;
}

/** Creates the operator with all of its controllers, ready to run. */
export function createOperator(options: OperatorOptions): Manager {
  const { client, metrics, identity, listen, onLost, clock, rng, logger } = options;
  const common = { client, clock, rng, logger };
  const { inactivityMs, patience = 1 } = options;
  const watching = {
    ...common,
    metrics: metrics.informers,
    ...(inactivityMs !== undefined && { inactivityMs }),
  };
  const clusterNodes = new Informer({
    ...watching,
    resource: CLUSTER_NODE,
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
    selection: { namespace: NAMESPACE },
  });
  const heartbeats = new Heartbeats(patience);
  const events = new EventRecorder({
    ...common,
    controller: `cluster-os.dev/${OPERATOR_NAME}`,
    instance: identity,
  });
  const { reconcile } = new NodeReconciler({
    client,
    clusterNodes: clusterNodes.store,
    nodes: nodes.store,
    heartbeats,
    events,
    clock,
    logger,
  });
  const controller = new Controller({
    name: NAME,
    reconcile,
    // More concurrency is no faster on an API server that handles a thousand heartbeats, and it would compete with them.
    concurrency: 4,
    timeoutMs: 30_000 * patience,
    clock,
    rng,
    logger,
    metrics: metrics.ofController(NAME),
  });

  feed(clusterNodes, controller);
  feed(nodes, controller, { when: isRelevantNodeChange });
  leases.store.onChange(({ kind, object }) => {
    heartbeats.recordEvent(clock.now());
    const node = nodeOfAgentLease(object.metadata.name);
    if (node === undefined) return;
    const lease = kind === "deleted" ? undefined : object;
    if (heartbeats.observe(node, lease, clock.now())) controller.enqueue(node);
  });

  const elector = new LeaderElector({
    ...common,
    namespace: NAMESPACE,
    name: OPERATOR_NAME,
    identity,
    times: patientElection(patience, OPERATOR_ELECTION_TIMES),
    onLost,
  });
  const manager = new Manager({ logger, elector, hasColdStandby: true, metrics, listen });
  manager.addInformer(clusterNodes, nodes, leases);
  manager.addController({
    name: controller.name,
    get isHealthy() {
      return controller.isHealthy;
    },
    start: () => {
      // The other caches may have taken long to sync, so the heartbeat timers start now.
      heartbeats.restart(clock.now());
      controller.start();
    },
    stop: async (graceMs) => {
      await controller.stop(graceMs);
      await events.flush();
    },
  });
  addAddonControllers(manager, { ...options, events, nodes, isRelevant: isRelevantNodeChange });
  return manager;
}

/** Filters out the kubelet's frequent status updates, unless they change a field that the operator reads. */
function isRelevantNodeChange(change: Change<Node>): boolean {
  if (change.kind !== "updated") return true;
  const { object, previous } = change;
  const view = ({ metadata: { labels, annotations }, spec, status }: Node) => ({
    labels,
    annotations,
    unschedulable: spec?.unschedulable,
    taints: spec?.taints,
    // trimNode has reduced it to the Node's health.
    status,
  });
  return !isDeepStrictEqual(view(object), view(previous));
}
