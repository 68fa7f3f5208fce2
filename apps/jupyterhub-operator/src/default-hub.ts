import {
  JUPYTERHUB_API_VERSION,
  JUPYTERHUB_CREATED_CONFIG_MAP,
  JUPYTERHUB_NAME,
  JUPYTERHUB_OPERATOR_NAME,
  JupyterHub,
  MANAGED_BY,
  NAMESPACE,
} from "@cluster-os/api";
import { RESOURCES, when } from "@cluster-os/kube";
import { again } from "@cluster-os/reconcile";
import type { JupyterContext } from "./context.ts";
import { claimNamespace, FOREIGN_NAMESPACE } from "./namespace.ts";
import { JUPYTER_HUBS } from "./objects.ts";

const RECHECK_MS = 300_000;

/** Creates the default JupyterHub once per cluster, so that a deleted one stays deleted. */
export function addDefaultController({ addController, client, logger }: JupyterContext): void {
  const marker = { name: JUPYTERHUB_CREATED_CONFIG_MAP, namespace: NAMESPACE, labels: MANAGED_BY };
  const controller = addController("default-jupyterhub", async (name, signal) => {
    if (await client.find(RESOURCES.configMap, marker, { signal })) return undefined;
    if (!(await claimNamespace(client, signal))) {
      logger.warn("cannot create the default JupyterHub", { reason: FOREIGN_NAMESPACE });
      return again(RECHECK_MS);
    }
    const hub = { apiVersion: JUPYTERHUB_API_VERSION, kind: JupyterHub.kind, metadata: { name }, spec: {} };
    await client.create(JUPYTER_HUBS, hub, { signal }).catch(when((error) => error.isConflict, undefined));
    await client.apply(
      RESOURCES.configMap,
      { apiVersion: "v1", kind: "ConfigMap", metadata: marker },
      { fieldManager: JUPYTERHUB_OPERATOR_NAME, signal },
    );
    return undefined;
  });
  controller.enqueue(JUPYTERHUB_NAME);
}
