import type { ClusterConfigFile } from "../config-file.ts";
import {
  CLUSTER_CONFIGURATION_API_VERSION,
  CLUSTER_CONFIGURATION_NAME,
  ClusterConfiguration,
  ClusterConfigurationSpecSchema,
  type ClusterConfigurationObject,
  type ClusterConfigurationSpec,
} from "../resources/cluster-configuration.ts";
import type { PlainObject } from "./kubernetes-object.ts";
import { MANAGED_BY } from "./names.ts";

/** Fields of the given file that seed the ClusterConfiguration, and where they stand in its spec. */
export const SEEDING_FIELDS = {
  admission: "admission.mode",
  maxServers: "servers.maximum",
  failedServerGrace: "servers.failedServerGrace",
  certificateLife: "certificateLife",
  snapshotInterval: "snapshotInterval",
} as const satisfies Partial<Record<keyof ClusterConfigFile, string>>;

/** What a machine's own file says of the whole cluster: it counts until there is a ClusterConfiguration. */
export function settingsOfFile(file: ClusterConfigFile): ClusterConfigurationSpec {
  const { admission, maxServers, failedServerGrace, certificateLife, snapshotInterval } = file;
  return ClusterConfigurationSpecSchema.parse({
    ...(admission !== undefined && { admission: { mode: admission === "open" ? "Open" : "Approve" } }),
    servers: {
      ...(maxServers !== undefined && { maximum: maxServers }),
      ...(failedServerGrace !== undefined && { failedServerGrace }),
    },
    ...(certificateLife !== undefined && { certificateLife }),
    ...(snapshotInterval !== undefined && { snapshotInterval }),
  });
}

/** What a new cluster starts with, and an upgraded one has to opt in to. */
export const NEW_CLUSTER_SETTINGS = { loadBalancers: "Enabled", networkPolicies: "Enabled" } as const;

/** The ClusterConfiguration, as it is made once. */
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
