import { isDeepStrictEqual } from "node:util";
import { NAMESPACE, nodeOfAgentLease, OPERATOR_NAME } from "@cluster-os/api";
import { feed, RESOURCES, type Change, type Manager, type Node } from "@cluster-os/kube";
import { createControllerContext, type OperatorContext } from "@cluster-os/kube/operator";
import { addAddonControllers } from "./addons/controllers.ts";
import { CLUSTER_NODE } from "./executor.ts";
import { Heartbeats } from "./heartbeats.ts";
import { trimClusterNode, trimNode } from "./trim.ts";
import { NodeReconciler } from "./reconciler.ts";

export interface OperatorOptions extends OperatorContext {
  /** Fails a watch that receives no data for this many milliseconds. Default: the informer's default. */
  readonly inactivityMs?: number;
}

/** Creates the operator with all of its controllers, ready to run. */
export function createOperator(options: OperatorOptions): Manager {
  const context = createControllerContext({ ...options, name: OPERATOR_NAME });
  const { watch, clock } = context;
  const clusterNodes = watch(CLUSTER_NODE, { keep: trimClusterNode });
  const nodes = watch(RESOURCES.node, { keep: trimNode });
  const leases = watch(RESOURCES.lease, { selection: { namespace: NAMESPACE }, pageSize: 500 });
  const heartbeats = new Heartbeats(context.timeouts);
  const { reconcile } = new NodeReconciler({
    ...context,
    clusterNodes: clusterNodes.store,
    nodes: nodes.store,
    heartbeats,
  });
  const controller = context.addController("clusternode", reconcile, {
    // More concurrency is no faster on an API server that handles a thousand heartbeats, and it would compete with them.
    concurrency: 4,
    // The other caches may have taken long to sync, so the heartbeat timers start now.
    onStart: () => heartbeats.restart(clock.now()),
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

  addAddonControllers(context, nodes, isRelevantNodeChange);
  return context.manager;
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
