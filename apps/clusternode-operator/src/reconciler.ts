import type { ClusterNodeObject } from "@cluster-os/api";
import { KubeError, type EventRecorder, type KubeClient, type Store } from "@cluster-os/kube";
import { again, DONE, TerminalError, type Outcome } from "@cluster-os/reconcile";
import type { Clock, Logger } from "@cluster-os/std";
import { execute } from "./executor.ts";
import type { Heartbeats } from "./heartbeats.ts";
import type { Node } from "@cluster-os/kube";
import type { NodeAction } from "./plan/actions.ts";
import { planNode, type NodeObserved } from "./plan/plan-node.ts";

export interface NodeReconcilerOptions {
  readonly client: KubeClient;
  readonly clusterNodes: Pick<Store<ClusterNodeObject>, "get">;
  readonly nodes: Pick<Store<Node>, "get">;
  readonly heartbeats: Heartbeats;
  readonly events: Pick<EventRecorder, "record">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The `action` field of the Events for each kind of action. These values are released and must not change. */
const EVENT_ACTIONS: Readonly<Record<NodeAction["kind"], string>> = {
  "add-finalizer": "Hold",
  "patch-node": "PatchNode",
  "set-conditions": "Judge",
  "revoke-access": "RevokeAccess",
  "delete-node": "DeleteNode",
  "rest-index": "RestIndex",
  "remove-finalizer": "Release",
};

/** Reconciles one node: observes it, plans and executes actions, and records events. The key is the node's name. */
export class NodeReconciler {
  readonly #options: NodeReconcilerOptions;

  constructor(options: NodeReconcilerOptions) {
    this.#options = options;
  }

  readonly reconcile = async (name: string, signal: AbortSignal): Promise<Outcome> => {
    const { clusterNodes, nodes, heartbeats, clock } = this.#options;
    const clusterNode = clusterNodes.get(name);
    if (!clusterNode) return DONE;
    const heartbeat = heartbeats.evaluate(name, clock.now());
    const observed = { clusterNode, node: nodes.get(name), heartbeat, bootId: heartbeats.bootIdOf(name) };
    const nowIso = new Date(Math.floor(clock.wallTime() / 1000) * 1000).toISOString().replace(".000Z", "Z");
    for (const action of planNode(observed, nowIso)) await this.#apply(action, observed, nowIso, signal);
    // A missing heartbeat causes no watch event, so requeue to detect it.
    const recheckMs = heartbeats.nextCheckMs(name, clock.now());
    return recheckMs === undefined ? DONE : again(recheckMs);
  };

  async #apply(
    action: NodeAction,
    observed: NodeObserved,
    nowIso: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, events, logger } = this.#options;
    const { clusterNode } = observed;
    const eventAction = EVENT_ACTIONS[action.kind];
    try {
      await execute(client, action, observed, nowIso, signal);
    } catch (error) {
      if (!(error instanceof KubeError) || error.status !== 422) throw error;
      // The API rejected the write as invalid. A retry cannot succeed until the spec changes.
      events.record(clusterNode, {
        type: "Warning",
        reason: "Refused",
        action: eventAction,
        note: error.message,
      });
      throw new TerminalError(error.message, { cause: error });
    }
    const actionEvents = "events" in action ? action.events : [];
    logger.info("reconciled a node", {
      node: clusterNode.metadata.name,
      action: action.kind,
      reasons: actionEvents.map(({ reason }) => reason),
    });
    for (const event of actionEvents) events.record(clusterNode, { ...event, action: eventAction });
  }
}
