import { STATE_DIRECTORY } from "./settings.ts";

/** Names, versions and paths for k3s. k3s's own are documented on docs.k3s.io; the rest belong to this driver. */

/** Releases before v1.34.4 cannot start a server without a quorum when etcd's HTTP port is set (k3s pull request 13368). */
export const K3S_VERSION = "v1.34.9+k3s1";

const DATA = "/var/lib/rancher/k3s";
const DRIVER_STATE = `${STATE_DIRECTORY}/k3s`;

export const K3S = {
  program: "/usr/bin/k3s",
  /** The packaged k3s version, and the version that was last started on this node. */
  version: "/usr/lib/cluster-os/k3s/version",
  runningVersion: `${DRIVER_STATE}/running-version`,
  /** A digest of the configuration that k3s was last started with. */
  startedWith: `${DRIVER_STATE}/started-with`,
  /** All of k3s's state on this node, including containers. */
  data: DATA,
  server: `${DATA}/server`,
  agent: `${DATA}/agent`,
  /** k3s imports every archive in here when it starts (docs.k3s.io, "Air-Gap Install"). */
  images: `${DATA}/agent/images`,
  /** The archives that the package installs. */
  packagedImages: ["/usr/lib/cluster-os/images", "/usr/lib/cluster-os/pod-images"],
  config: "/etc/rancher/k3s/config.yaml",
  configDirectory: "/etc/rancher/k3s",
  /** Holds the node password, by which servers recognize a returning node. */
  nodeDirectory: "/etc/rancher/node",
  /** The administrator's kubeconfig as k3s writes it. It points at the local API server. */
  kubeconfig: "/etc/rancher/k3s/k3s.yaml",
  kubeletDropIn: `${DATA}/agent/etc/kubelet.conf.d/10-cluster-os.conf`,
  /** The CA of the API servers' certificates: its path on a server, and on every agent. */
  serverCa: `${DATA}/server/tls/server-ca.crt`,
  agentCa: `${DATA}/agent/server-ca.crt`,
  etcdPki: `${DATA}/server/tls/etcd`,
  run: "/run/k3s",
  tokens: DRIVER_STATE,
  /** Authenticates a server to the others, and encrypts the cluster's keys in etcd. */
  serverToken: `${DRIVER_STATE}/server-token`,
  /** Servers would accept this token from any agent. No agent receives it: each joins with its own bootstrap token. */
  agentToken: `${DRIVER_STATE}/agent-token`,
  /** The token that this worker joined with. */
  joinToken: `${DRIVER_STATE}/join-token`,
  resolvConf: `${DRIVER_STATE}/resolv.conf`,
  /** The proxy settings for image pulls. Both units read it. */
  proxyEnvironment: "/var/lib/cluster-os/images/proxy.env",
  stopPods: "/usr/lib/cluster-os/libexec/k3s-stop-pods",
  linkImages: "/usr/lib/cluster-os/libexec/k3s-link-images",
} as const;

/** The systemd units. They have the same names as with k3s's own installer, which administrators expect. */
export const K3S_UNITS = { server: "k3s.service", worker: "k3s-agent.service" } as const;

/**
 * k3s's etcd serves HTTP on a separate port from gRPC, and by default only on loopback (pkg/etcd in k3s, etcd-io/etcd issue
 * 15402).
 */
export const K3S_ETCD_HTTP_PORT = 2382;

/** The labels and annotations that k3s sets on a server's Node. Its controllers depend on them. */
export const K3S_SERVER_LABELS = [
  "node-role.kubernetes.io/control-plane",
  "node-role.kubernetes.io/etcd",
  "node-role.kubernetes.io/master",
] as const;
export const K3S_SERVER_ANNOTATIONS = [
  "etcd.k3s.cattle.io/node-name",
  "etcd.k3s.cattle.io/node-address",
] as const;

/** The group of bootstrap tokens. k3s allows it to request agent certificates. */
export const K3S_BOOTSTRAP_GROUP = "system:bootstrappers:k3s:default-node-token";
