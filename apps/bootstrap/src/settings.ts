import { join } from "node:path";

export const AGENT_UNIT = "cluster-os-node-agent.service";

/** The paths of bootstrap's configuration and state. */
export interface Settings {
  /** The config file, written by an administrator or by the USB installer. */
  readonly configPath: string;
  readonly identityDirectory: string;
  /** The protocol's state: the genesis record, admissions, gossip keys and Paxos promises. */
  readonly protocolStatePath: string;
  /** The cached spec of the last ClusterConfiguration that was read. */
  readonly clusterConfigurationPath: string;
  /** The record of the last Kubernetes operation on this node. */
  readonly operationRecordPath: string;
  /** Exists while this node has left its cluster, and then prevents bootstrap's unit from starting. */
  readonly departurePath: string;
  /** The shares that node-agent has stored. Each is unmounted when its file is deleted. */
  readonly mountsDirectory: string;
  /** Encrypted etcd snapshots. */
  readonly snapshotsDirectory: string;
  /** node-agent's replicas of SLURM's state. */
  readonly replicasDirectory: string;
  /** Archived data that is no longer used, retained for the administrator. */
  readonly archiveDirectory: string;
  /** The package of a Kubernetes upgrade. */
  readonly packagesDirectory: string;
  /** This server's own kubeconfig. */
  readonly kubeconfigPath: string;
  /** The manifests that the package installs into the cluster. */
  readonly manifestsPath: string;
  /** The local API's sockets: one for the group cluster-os, and one for root. */
  readonly sockets: { readonly group: string; readonly root: string };
  /** The directory under which the container runtime's settings are written: `/` on a node. */
  readonly runtimeRoot: string;
  readonly logLevel: string;
}

/** The layout under `/etc`, `/var/lib` and `/run`, each of which a test may replace. */
export function settingsUnder(roots: {
  readonly etc: string;
  readonly state: string;
  readonly run: string;
  readonly lib: string;
  /** Default: a directory in `state`, so that a test never changes the host's container runtime. */
  readonly runtime?: string;
}): Settings {
  return {
    configPath: join(roots.etc, "cluster-os.yaml"),
    identityDirectory: join(roots.state, "identity"),
    protocolStatePath: join(roots.state, "state/protocol.cbor"),
    clusterConfigurationPath: join(roots.state, "state/cluster-configuration.json"),
    operationRecordPath: join(roots.state, "kubernetes/act.json"),
    departurePath: join(roots.state, "left"),
    mountsDirectory: `${roots.state}-mounts`,
    snapshotsDirectory: join(roots.state, "snapshots"),
    replicasDirectory: join(roots.state, "replicas"),
    archiveDirectory: join(roots.state, "set-aside"),
    packagesDirectory: join(roots.state, "packages"),
    kubeconfigPath: join(roots.state, "kubernetes/bootstrap.kubeconfig"),
    manifestsPath: join(roots.lib, "manifests.json"),
    sockets: { group: join(roots.run, "bootstrap.sock"), root: join(roots.run, "root.sock") },
    runtimeRoot: roots.runtime ?? join(roots.state, "runtime"),
    logLevel: "info",
  };
}

export const SYSTEM_SETTINGS = settingsUnder({
  etc: "/etc/cluster-os",
  state: "/var/lib/cluster-os",
  run: "/run/cluster-os",
  lib: "/usr/lib/cluster-os",
  runtime: "/",
});
