/** The config file that network boot serves to everyone on the LAN. */
import type { ClusterConfigFile } from "@cluster-os/config";
import { stringify } from "yaml";

/**
 * Whether a new PC gets a field of this node's config file.
 * - served: bootstrap needs it when it starts, and it is no secret.
 * - secret: it grants access, or destroys data.
 * - own: it describes only this node. `vlan` is one: a PC that boots from the network has an untagged port.
 * - cluster: the PC gets it from the cluster after approval, or it matters only when a cluster is created.
 */
export const FIELD_KINDS = {
  joinKey: "secret",
  wifi: "secret",
  users: "secret",
  install: "secret",
  seeds: "served",
  gossipPort: "served",
  wireguardPort: "served",
  timeSources: "served",
  timeoutScale: "served",
  patience: "served",
  kubernetes: "served",
  firewall: "served",
  openPorts: "served",
  staticRoutes: "served",
  label: "own",
  zone: "own",
  controlPlane: "own",
  logLevel: "own",
  staticAddresses: "own",
  vlan: "own",
  clusterId: "cluster",
  sshKeys: "cluster",
  expect: "cluster",
  addressPlan: "cluster",
  admission: "cluster",
  failedServerGrace: "cluster",
  snapshotInterval: "cluster",
  certificateLife: "cluster",
  maxServers: "cluster",
  timeZone: "cluster",
} as const satisfies Record<keyof ClusterConfigFile, "served" | "secret" | "own" | "cluster">;

/** Without a join key the PC waits for approval, and with `clusterId` it neither founds a cluster nor joins another. */
export function renderPublicConfig(config: ClusterConfigFile, clusterId: string): string {
  const served = Object.entries(FIELD_KINDS)
    .filter(([, kind]) => kind === "served")
    .map(([name]) => [name, config[name as keyof ClusterConfigFile]] as const);
  const fields = stringify({ clusterId, ...Object.fromEntries(served) });
  return `# Cluster-OS settings of a node that was installed by network boot.\n${fields}`;
}
