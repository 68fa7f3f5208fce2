import type { ClusterConfigFile } from "@cluster-os/config";

/** The config file fields that seed the ClusterConfiguration, with their paths in its spec. */
export const SEEDING_FIELDS = {
  admission: "admission.mode",
  maxServers: "servers.maximum",
  failedServerGrace: "servers.failedServerGrace",
  certificateLife: "certificateLife",
  snapshotInterval: "snapshotInterval",
  timeZone: "timeZone",
} as const satisfies Partial<Record<keyof ClusterConfigFile, string>>;
