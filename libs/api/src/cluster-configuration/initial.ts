import type { ClusterConfigFile } from "@cluster-os/config";
import {
  CLUSTER_CONFIGURATION_API_VERSION,
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  ClusterConfigurationSpecSchema,
  type ClusterConfigurationObject,
  type ClusterConfigurationSpec,
} from "./cluster-configuration.ts";
import type { PlainObject } from "../objects/kubernetes-object.ts";
import { MANAGED_BY } from "../objects/names.ts";

/**
 * Returns the cluster-wide settings from a node's config file. They apply until a ClusterConfiguration
 * exists.
 */
export function settingsOfFile(file: ClusterConfigFile): ClusterConfigurationSpec {
  const { admission, maxServers, failedServerGrace, certificateLife, snapshotInterval, timeZone } = file;
  return ClusterConfigurationSpecSchema.parse({
    ...(admission !== undefined && { admission: { mode: admission === "open" ? "Open" : "Approve" } }),
    servers: {
      ...(maxServers !== undefined && { maximum: maxServers }),
      ...(failedServerGrace !== undefined && { failedServerGrace }),
    },
    ...(certificateLife !== undefined && { certificateLife }),
    ...(snapshotInterval !== undefined && { snapshotInterval }),
    ...(timeZone !== undefined && { timeZone }),
  });
}

/** The defaults for new clusters. An upgraded cluster must opt in to them. */
export const NEW_CLUSTER_SETTINGS = {
  ingress: "Enabled",
  loadBalancers: "Enabled",
  networkPolicies: "Enabled",
} as const;

/** Builds the initial ClusterConfiguration. */
export function clusterConfigurationObject(
  spec: ClusterConfigurationSpec,
): ClusterConfigurationObject & PlainObject {
  return {
    apiVersion: CLUSTER_CONFIGURATION_API_VERSION,
    kind: ClusterConfiguration.kind,
    metadata: { name: CLUSTER_CONFIGURATION_NAME, labels: MANAGED_BY },
    spec,
  };
}
