import { isDeepStrictEqual } from "node:util";
import {
  NAMESPACE,
  SLURM_CLUSTER_NAME,
  USER_ACCOUNTS_SECRET,
  USER_PASSWORDS_SECRET,
  USER_SEED_SECRET,
  type ClusterNodeObject,
} from "@cluster-os/api";
import { feed, generationChanged, RESOURCES } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { WorkspaceContext } from "../context.ts";
import { reconcileUsers } from "./reconciler.ts";
import { isUp } from "./status.ts";

/** UIDs are assigned across all users, so there is one key. */
const KEY = "users";
const RESYNC_MS = 300_000;

export function addUserControllers(context: WorkspaceContext): void {
  const { clusterUsers, clusterGroups, clusterNodes, slurmClusters } = context;
  const options = {
    ...context,
    users: () => clusterUsers.store.list(),
    groups: () => clusterGroups.store.list(),
    nodes: () => clusterNodes.store.list(),
    slurmCluster: () => slurmClusters.store.get(SLURM_CLUSTER_NAME),
  };
  const controller = context.addController("clusteruser", async (_, signal) => {
    await reconcileUsers(options, signal);
    return again(RESYNC_MS);
  });
  const map = (): readonly string[] => [KEY];
  feed(clusterUsers, controller, { map });
  feed(clusterGroups, controller, { map });
  feed(slurmClusters, controller, { map, when: generationChanged });
  feed(clusterNodes, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" || !isDeepStrictEqual(viewOf(change.object), viewOf(change.previous)),
  });
  for (const name of [USER_ACCOUNTS_SECRET, USER_PASSWORDS_SECRET, USER_SEED_SECRET]) {
    const selection = { namespace: NAMESPACE, fieldSelector: `metadata.name=${name}` };
    feed(context.watch(RESOURCES.secret, { selection }), controller, { map });
  }
}

/** The part of a node that a pass reads. */
function viewOf(node: ClusterNodeObject): unknown {
  const { accounts, storage } = node.status ?? {};
  return [
    isUp(node),
    accounts,
    storage?.home?.state,
    storage?.directories?.homes,
    storage?.directories?.groups,
  ];
}
