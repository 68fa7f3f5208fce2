import { NAMESPACE, REVOKED_LABEL, ROLES_OBJECT, SHARED_FILESYSTEM_NAME } from "@cluster-os/api";
import { feed, RESOURCES } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { storageMetrics } from "./metrics.ts";
import { reservesCaches, StorageReconciler } from "./reconciler.ts";

/** Adds the controller of the SharedFilesystem. */
export function addStorageControllers(context: WorkspaceContext): void {
  const revocations = context.watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, labelSelector: REVOKED_LABEL },
  });
  const roles = context.watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, fieldSelector: `metadata.name=${ROLES_OBJECT}` },
  });
  const reconciler = new StorageReconciler(context, revocations.store, roles.store);
  const controller = context.addController("sharedfilesystem", (_key, signal) =>
    reconciler.reconcile(signal),
  );
  const map = (): readonly string[] => [SHARED_FILESYSTEM_NAME];
  feed(context.sharedFilesystems, controller, { map });
  feed(context.clusterNodes, controller, { map });
  feed(context.slurmClusters, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" || reservesCaches(change.object) !== reservesCaches(change.previous),
  });
  feed(revocations, controller, { map });
  feed(roles, controller, { map });
  for (const observable of storageMetrics(() => reconciler.latest)) context.metrics.show(observable);
}
