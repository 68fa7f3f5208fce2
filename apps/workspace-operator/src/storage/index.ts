import { NAMESPACE, REVOKED_LABEL, SHARED_FILESYSTEM_NAME } from "@cluster-os/api";
import { feed, RESOURCES } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { storageMetrics } from "./metrics.ts";
import { StorageReconciler } from "./reconciler.ts";

/** Adds the controller of the SharedFilesystem. */
export function addStorageControllers(context: WorkspaceContext): void {
  const revocations = context.watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, labelSelector: REVOKED_LABEL },
  });
  const reconciler = new StorageReconciler(context, revocations.store);
  const controller = context.addController("sharedfilesystem", (_key, signal) =>
    reconciler.reconcile(signal),
  );
  const map = (): readonly string[] => [SHARED_FILESYSTEM_NAME];
  feed(context.sharedFilesystems, controller, { map });
  feed(context.clusterNodes, controller, { map });
  feed(revocations, controller, { map });
  for (const observable of storageMetrics(() => reconciler.latest)) context.metrics.show(observable);
}
