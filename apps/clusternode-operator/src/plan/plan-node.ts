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
import { jupyterLabels } from "./jupyter-labels.ts";
import { nodeWish, planNodePatch, type NodePatch } from "./node-patch.ts";
import { planReadiness } from "./readiness.ts";
import { roleProblems } from "./roles.ts";
import { storageLabel } from "./storage-label.ts";
import type { Verdict } from "./verdict.ts";

/** Conditions that are the operator's alone. */
export const OWN_CONDITIONS: readonly string[] = ["Ready", "SpecApplied"];

/** One machine as the API and its heartbeat show it. */
export interface NodeObserved {
  readonly clusterNode: ClusterNodeObject;
  /** Kubernetes' own object of the same name, if there is one. */
  readonly node: Node | undefined;
  readonly heartbeat: Heartbeat;
  /** The boot ID that node-agent reports in its Lease. */
  readonly bootId?: string | undefined;
}

/** What is to be done for one machine, in order. Nothing, if all is as wished. */
export function planNode(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const { metadata } = observed.clusterNode;
  const isHeld = metadata.finalizers?.includes(CLUSTER_NODE_FINALIZER) ?? false;
  if (metadata.deletionTimestamp === undefined) {
    return [...(isHeld ? [] : [{ kind: "add-finalizer" } as const]), ...planPresent(observed, nowIso)];
  }
  if (!isHeld) return [];
  return mayGo(observed) ? planRemoval(observed) : planStay(observed, nowIso);
}

/** A machine that belongs to the cluster: its Node as the spec says, and its conditions as they are. */
function planPresent(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const { clusterNode, node } = observed;
  const wish = nodeWish(clusterNode.spec, clusterNode.status?.roles ?? []);
  const labels = {
    ...wish.labels,
    ...storageLabel(clusterNode.status?.conditions ?? [], node),
    ...environmentsLabel(clusterNode.status?.conditions),
    ...jupyterLabels(clusterNode.status?.jupyter),
  };
  const patch = node && planNodePatch({ ...wish, labels }, node);
  const actions: NodeAction[] = patch ? [{ kind: "patch-node", patch, events: eventsOf(patch) }] : [];
  return [...actions, ...planConditions(observed, specApplied(observed), nowIso)];
}

function specApplied({ clusterNode, node }: NodeObserved): Verdict {
  if (!node) return { status: "False", reason: "NodeMissing", message: "the Kubernetes Node does not exist" };
  const problems = roleProblems(clusterNode);
  if (problems.length > 0)
    return { status: "False", reason: "RolesNotApplied", message: problems.join("; ") };
  const message = "labels, taints and cordon are applied to the Kubernetes Node";
  return { status: "True", reason: "Applied", message };
}

/**
 * A serving machine that is alive does not go: its Node and its rights would be missed by the control plane that runs
 * on it. Whether it is alive shows within a lease's duration. One that is revoked serves no more, whatever it says.
 */
function mayGo({ clusterNode, heartbeat }: NodeObserved): boolean {
  if (clusterNode.spec?.admission === "Revoked") return true;
  const isServer = clusterNode.status?.roles?.includes("server") ?? false;
  return !isServer || heartbeat === "expired" || heartbeat === "never";
}

function planStay(observed: NodeObserved, nowIso: string): readonly NodeAction[] {
  const message = "cannot remove a running control-plane node: shut the machine down to remove it";
  return planConditions(observed, { status: "False", reason: "StillServes", message }, nowIso);
}

/** The agent's rights go first, so that nothing is written in the machine's name once its objects are gone. */
function planRemoval({ clusterNode, node }: NodeObserved): readonly NodeAction[] {
  const { name } = clusterNode.metadata;
  const normal = (reason: string, note: string): readonly EventText[] => [{ type: "Normal", reason, note }];
  return [
    {
      kind: "revoke-access",
      events: normal("AccessRevoked", "removed node-agent's RBAC permissions and Lease"),
    },
    // Also when none was seen: a cache may lag, and nobody would look again.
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

/** Writes the operator's conditions where they differ from what is there. */
function planConditions(observed: NodeObserved, applied: Verdict, nowIso: string): readonly NodeAction[] {
  const { clusterNode, heartbeat, node, bootId } = observed;
  const before = clusterNode.status?.conditions ?? [];
  const ready =
    heartbeat === "unjudged" ? undefined : planReadiness({ heartbeat, conditions: before, node, bootId });
  const observedGeneration = clusterNode.metadata.generation ?? 0;
  const verdicts = { ...(ready && { Ready: ready }), SpecApplied: applied };
  const after = Object.entries(verdicts).reduce<readonly Condition[]>(
    (conditions, [type, verdict]) =>
      setCondition(conditions, { type, ...verdict, observedGeneration }, nowIso),
    before,
  );
  if (isDeepStrictEqual(before, after)) return [];
  const conditions = after.filter(({ type }) => OWN_CONDITIONS.includes(type));
  return [{ kind: "set-conditions", conditions, events: transitions(before, conditions) }];
}

/** An event for each condition whose status changed: a node that turns from True is a warning. */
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
  const tell = (reason: string, note: string): void => void events.push({ type: "Normal", reason, note });
  if (spec?.unschedulable === true) tell("Cordoned", "cordoned the node because spec.unschedulable is set");
  if (spec?.unschedulable === null)
    tell("Uncordoned", "uncordoned the node because spec.unschedulable is not set");
  const labels = Object.keys(metadata.labels ?? {});
  if (labels.length > 0)
    tell("LabelsChanged", `updated labels ${labels.sort().join(", ")} of the Kubernetes Node`);
  if (spec?.taints !== undefined)
    tell("TaintsChanged", "updated the taints of the Kubernetes Node to match spec.taints");
  return events;
}
