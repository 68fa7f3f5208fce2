import {
  CLUSTER_NODE_FINALIZER,
  findCondition,
  setCondition,
  type ClusterNodeObject,
  type Condition,
} from "@cluster-os/api";
import type { Heartbeat } from "@cluster-os/reconcile";
import { isDeepStrictEqual } from "node:util";
import type { Node } from "@cluster-os/kube";
import type { EventText, NodeAction } from "./actions.ts";
import { environmentsLabel } from "./environments-label.ts";
import { ingressLabels } from "../addons/plan-ingress-nodes.ts";
import { jupyterLabels } from "./jupyter-labels.ts";
import { desiredNode, planNodePatch, type NodePatch } from "./node-patch.ts";
import { planReadiness } from "./readiness.ts";
import { roleProblems } from "./roles.ts";
import { storageLabel } from "./storage-label.ts";
import type { ConditionResult } from "./condition-result.ts";

/** The conditions that only the operator writes. */
export const OWN_CONDITIONS: readonly string[] = ["Ready", "SpecApplied"];

/** The observed state of one node: its API objects and its heartbeat. */
export interface NodeObserved {
  readonly clusterNode: ClusterNodeObject;
  /** The Kubernetes Node of the same name, if it exists. */
  readonly node: Node | undefined;
  readonly heartbeat: Heartbeat;
  /** The boot ID that node-agent reports in its Lease. */
  readonly bootId?: string | undefined;
}

/** Returns the actions for one node, in order. The list is empty if the node is in its desired state. */
export function planNode(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const { metadata } = observed.clusterNode;
  const hasFinalizer = metadata.finalizers?.includes(CLUSTER_NODE_FINALIZER) ?? false;
  if (metadata.deletionTimestamp === undefined) {
    return [...(hasFinalizer ? [] : [{ kind: "add-finalizer" } as const]), ...planPresent(observed, nowIso)];
  }
  if (!hasFinalizer) return [];
  return canRemove(observed) ? planRemoval(observed) : planBlockedRemoval(observed, nowIso);
}

/** Plans for a node that is not being deleted: applies the spec to its Node and updates its conditions. */
function planPresent(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const { clusterNode, node } = observed;
  const desired = desiredNode(clusterNode.spec, clusterNode.status?.roles ?? []);
  const labels = {
    ...desired.labels,
    ...storageLabel(clusterNode.status?.conditions ?? [], node),
    ...environmentsLabel(clusterNode.status?.conditions),
    ...jupyterLabels(clusterNode.status?.jupyter),
    ...ingressLabels(clusterNode.status?.ingress),
  };
  const patch = node && planNodePatch({ ...desired, labels }, node);
  const actions: NodeAction[] = patch ? [{ kind: "patch-node", patch, events: eventsOf(patch) }] : [];
  return [...actions, ...planConditions(observed, specApplied(observed), nowIso)];
}

function specApplied({ clusterNode, node }: NodeObserved): ConditionResult {
  if (!node) return { status: "False", reason: "NodeMissing", message: "the Kubernetes Node does not exist" };
  const problems = roleProblems(clusterNode);
  if (problems.length > 0)
    return { status: "False", reason: "RolesNotApplied", message: problems.join("; ") };
  const message = "labels, taints and cordon are applied to the Kubernetes Node";
  return { status: "True", reason: "Applied", message };
}

/**
 * Blocks the removal of a live server, because the control plane on it needs its Node and its permissions. The heartbeat shows
 * within one lease duration whether it is alive. A revoked node can always be removed, whatever roles it reports.
 */
function canRemove({ clusterNode, heartbeat }: NodeObserved): boolean {
  if (clusterNode.spec?.admission === "Revoked") return true;
  const isServer = clusterNode.status?.roles?.includes("server") ?? false;
  return !isServer || heartbeat === "expired" || heartbeat === "never";
}

function planBlockedRemoval(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const message = "cannot remove a running control-plane node: shut the node down to remove it";
  return planConditions(observed, { status: "False", reason: "StillServes", message }, nowIso);
}

/** Revokes node-agent's permissions first, so that it cannot write after the node's objects are deleted. */
function planRemoval({ clusterNode, node }: NodeObserved): readonly NodeAction[] {
  const { name } = clusterNode.metadata;
  const normal = (reason: string, note: string): readonly EventText[] => [{ type: "Normal", reason, note }];
  return [
    {
      kind: "revoke-access",
      events: normal("AccessRevoked", "removed node-agent's RBAC permissions and Lease"),
    },
    // Delete the Node even if it is not cached: the cache may lag, and there is no later reconcile.
    {
      kind: "delete-node",
      events: node ? normal("NodeDeleted", `deleted Kubernetes Node ${name}`) : [],
    },
    {
      kind: "rest-index",
      events: normal("IndexResting", "the node's addresses are quarantined before they are reused"),
    },
    { kind: "remove-finalizer", events: [] },
  ];
}

/** Plans a write of the operator's conditions if they have changed. */
function planConditions(
  observed: NodeObserved,
  applied: ConditionResult,
  nowIso: string,
): readonly NodeAction[] {
  const { clusterNode, heartbeat, node, bootId } = observed;
  const before = clusterNode.status?.conditions ?? [];
  const ready =
    heartbeat === "unjudged" ? undefined : planReadiness({ heartbeat, conditions: before, node, bootId });
  const observedGeneration = clusterNode.metadata.generation ?? 0;
  const results = { ...(ready && { Ready: ready }), SpecApplied: applied };
  const after = Object.entries(results).reduce<readonly Condition[]>(
    (conditions, [type, result]) => setCondition(conditions, { type, ...result, observedGeneration }, nowIso),
    before,
  );
  if (isDeepStrictEqual(before, after)) return [];
  const conditions = after.filter(({ type }) => OWN_CONDITIONS.includes(type));
  return [{ kind: "set-conditions", conditions, events: transitions(before, conditions) }];
}

/** Returns an event for each condition whose status changed. A change from True is a warning. */
function transitions(before: readonly Condition[], after: readonly Condition[]): readonly EventText[] {
  return after.flatMap(({ type, status, reason, message }) => {
    const previous = findCondition(before, type)?.status;
    if (previous === status) return [];
    const note = `${type} is ${status}: ${message}`;
    return [{ type: previous === "True" ? "Warning" : "Normal", reason, note } satisfies EventText];
  });
}

function eventsOf({ metadata, spec }: NodePatch): readonly EventText[] {
  const events: EventText[] = [];
  const addEvent = (reason: string, note: string): void => void events.push({ type: "Normal", reason, note });
  if (spec?.unschedulable === true)
    addEvent("Cordoned", "cordoned the node because spec.unschedulable is set");
  if (spec?.unschedulable === null)
    addEvent("Uncordoned", "uncordoned the node because spec.unschedulable is not set");
  const labels = Object.keys(metadata.labels ?? {});
  if (labels.length > 0)
    addEvent("LabelsChanged", `updated labels ${labels.sort().join(", ")} of the Kubernetes Node`);
  if (spec?.taints !== undefined)
    addEvent("TaintsChanged", "updated the taints of the Kubernetes Node to match spec.taints");
  return events;
}
