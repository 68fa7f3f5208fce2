import { isDeepStrictEqual } from "node:util";
import {
  ClusterConfiguration,
  ENVIRONMENTS_CONFIG_MAP,
  NAMESPACE,
  SlurmCluster,
  type ClusterConfigurationObject,
  type SlurmClusterObject,
} from "@cluster-os/api";
import { feed, resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import type { WorkspaceContext } from "../context.ts";
import { environmentNodeOf } from "./nodes.ts";
import { Observer } from "./observer.ts";
import { EnvironmentsReconciler, SOFTWARE_ENVIRONMENTS } from "./reconciler.ts";

/** Adds the controller of SoftwareEnvironments. They share builders and images, so it has one key for all. */
export function addEnvironmentController(context: WorkspaceContext): void {
  const environments = context.watch(SOFTWARE_ENVIRONMENTS);
  const configurations = context.watch(
    resourceOfDefinition<ClusterConfigurationObject>(ClusterConfiguration),
  );
  const slurmClusters = context.watch(resourceOfDefinition<SlurmClusterObject>(SlurmCluster));
  const configMaps = context.watch(RESOURCES.configMap, {
    selection: { namespace: NAMESPACE, fieldSelector: `metadata.name=${ENVIRONMENTS_CONFIG_MAP}` },
  });
  const observer = new Observer(context, { environments, configurations, slurmClusters });
  const reconciler = new EnvironmentsReconciler(context, observer, configMaps);
  const controller = context.addController("softwareenvironments", (_key, signal) =>
    reconciler.reconcile(signal),
  );
  const map = (): readonly string[] => ["all"];
  feed(environments, controller, { map });
  feed(configurations, controller, { map });
  feed(configMaps, controller, { map });
  feed(context.claims, controller, { map });
  feed(context.volumes, controller, { map });
  feed(context.clusterNodes, controller, {
    map,
    when: (change) =>
      change.kind !== "updated" ||
      change.object.status?.environments !== undefined ||
      !isDeepStrictEqual(environmentNodeOf(change.object), environmentNodeOf(change.previous)),
  });
}
