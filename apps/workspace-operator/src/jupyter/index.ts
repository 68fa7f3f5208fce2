import { isDeepStrictEqual } from "node:util";
import {
  findCondition,
  JUPYTERHUB_OPERATOR_NAME,
  NAMESPACE,
  WORKSPACE_OPERATOR_NAME,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { feed, RESOURCES } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { WorkspaceContext } from "../context.ts";
import { operatorDeployment, placeOperator } from "./deployment.ts";
import { deleteRejectedPods } from "./rejected-pods.ts";

/** The Deployment is not watched. This restores it if it is deleted, and finds rejected pods. */
const REAPPLY_MS = 300_000;

/** Runs jupyterhub-operator while a node has the package cluster-os-jupyter, which holds its image. */
export function addJupyterHubOperator(context: WorkspaceContext): void {
  const { client, clusterNodes, timeouts } = context;
  const controller = context.addController(JUPYTERHUB_OPERATOR_NAME, async (name, signal) => {
    const placement = placeOperator(clusterNodes.store.list());
    if (placement === undefined) {
      const live = await client.find(RESOURCES.deployment, { name, namespace: NAMESPACE }, { signal });
      if (live) await client.delete(RESOURCES.deployment, live.metadata, { signal });
      return undefined;
    }
    const options = { fieldManager: WORKSPACE_OPERATOR_NAME, force: true, signal };
    await client.apply(RESOURCES.deployment, operatorDeployment(placement, timeouts), options);
    await deleteRejectedPods(context, signal);
    return again(REAPPLY_MS);
  });
  const relevant = ({ status }: ClusterNodeObject): unknown =>
    status?.jupyter && [status.jupyter.operatorImage, findCondition(status.conditions, "Ready")?.status];
  feed(clusterNodes, controller, {
    map: ({ status }) => (status?.jupyter ? [JUPYTERHUB_OPERATOR_NAME] : []),
    when: (change) =>
      change.kind !== "updated" || !isDeepStrictEqual(relevant(change.object), relevant(change.previous)),
  });
}
