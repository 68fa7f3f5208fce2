import { MANAGED_BY, OPERATOR_NAME } from "@cluster-os/api";
import { RESOURCES, type AnyObject, type Resource } from "@cluster-os/kube";
import type { AddonController } from "./context.ts";

export const METRICS_SERVER = { namespace: "kube-system", name: "cluster-os-metrics-server" };
const NAME = "v1beta1.metrics.k8s.io";

export const API_SERVICES: Resource = {
  group: "apiregistration.k8s.io",
  version: "v1",
  kind: "APIService",
  plural: "apiservices",
  namespaced: false,
};

const REGISTRATION: AnyObject = {
  apiVersion: "apiregistration.k8s.io/v1",
  kind: "APIService",
  metadata: { name: NAME, labels: MANAGED_BY },
  spec: {
    group: "metrics.k8s.io",
    version: "v1beta1",
    groupPriorityMinimum: 100,
    versionPriority: 100,
    service: METRICS_SERVER,
    // metrics-server signs its own certificate. The mesh authenticates the pod's address.
    insecureSkipTLSVerify: true,
  },
};

/**
 * Registers the metrics API only while metrics-server is ready. A registered API that does not respond blocks the deletion of
 * every namespace and makes discovery fail. The registration of another metrics server is left alone.
 */
export const metricsApi: AddonController = ({ client, watch }) => {
  const deployments = watch({
    resource: RESOURCES.deployment,
    selection: { namespace: METRICS_SERVER.namespace, fieldSelector: `metadata.name=${METRICS_SERVER.name}` },
  });
  const registrations = watch({
    resource: API_SERVICES,
    selection: { fieldSelector: `metadata.name=${NAME}` },
  });
  return async (signal) => {
    const { readyReplicas = 0 } = (deployments.list()[0]?.["status"] ?? {}) as { readyReplicas?: number };
    const present = registrations.get(NAME);
    const { service } = (present?.["spec"] ?? {}) as { service?: { name: string } };
    if (readyReplicas > 0 && !present)
      await client.apply(API_SERVICES, REGISTRATION, { fieldManager: OPERATOR_NAME, force: false, signal });
    if (readyReplicas === 0 && service?.name === METRICS_SERVER.name)
      await client.delete(API_SERVICES, { name: NAME }, { signal });
  };
};
