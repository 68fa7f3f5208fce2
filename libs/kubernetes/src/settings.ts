/** Names, versions and paths that the renderers and the driver share. */

import type { Timeouts } from "@cluster-os/std";

/** This registry name does not resolve. Images come with the package, and a pull of a missing one fails at once. */
export const IMAGE_REPOSITORY = "registry.local";
export const PAUSE_IMAGE = `${IMAGE_REPOSITORY}/pause:3.10.1`;
/** The tag is not the program's version. It never changes, because the Kubernetes package of every release has to provide it. */
export const COREDNS_IMAGE = `${IMAGE_REPOSITORY}/cluster-os/coredns:v1.14.3`;

/** The name under which every node reaches the API. It resolves to the node's local balancer. */
export const API_NAME = "kubernetes.cluster-os.internal";
export const BALANCER_PORT = 7443;
export const API_SERVER_PORT = 6443;
export const API_URL = `https://${API_NAME}:${BALANCER_PORT}`;

export const CLUSTER_DOMAIN = "cluster.local";
export const CRI_SOCKET = "unix:///run/containerd/containerd.sock";

/** Holds the files that the driver renders for this node. */
export const STATE_DIRECTORY = "/var/lib/cluster-os/kubernetes";
/** Holds configuration files with secrets, in memory and only for the duration of one operation. */
export const RUN_DIRECTORY = "/run/cluster-os/kubeadm";
export const PATHS = {
  containerdConfig: `${STATE_DIRECTORY}/containerd.toml`,
  balancerConfig: `${STATE_DIRECTORY}/haproxy.cfg`,
  balancerScript: `${STATE_DIRECTORY}/haproxy.lua`,
  /** The running balancer's runtime API socket. */
  balancerSocket: "/run/cluster-os-balancer/haproxy.sock",
  placement: `${STATE_DIRECTORY}/placement.json`,
  servers: `${STATE_DIRECTORY}/servers.json`,
  /** Read by the kubelet's unit. */
  kubeletEnvironment: `${STATE_DIRECTORY}/kubelet.env`,
  patches: `${STATE_DIRECTORY}/patches`,
  /** Written by node-agent: what the kubelet withholds from pods. */
  jobReservation: "/var/lib/cluster-os/kubelet.conf.d/50-slurm-jobs.conf",
  logs: "/var/log/cluster-os",
  hosts: "/etc/hosts",
  cniDirectory: "/etc/cni/net.d",
  cniConfig: "/etc/cni/net.d/10-cluster-os.conflist",
  kubernetes: "/etc/kubernetes",
  /** The packaged binary, which contains all Kubernetes components, and its version. */
  program: "/usr/lib/cluster-os/kubernetes/hyperkube",
  version: "/usr/lib/cluster-os/kubernetes/version",
  /** The binary that the kubelet's unit runs, and its version. Only an upgrade changes them; installing a package does not. */
  kubelet: "/usr/lib/cluster-os/kubernetes/running/kubelet",
  kubeletVersion: "/usr/lib/cluster-os/kubernetes/running/version",
  manifests: "/etc/kubernetes/manifests",
  adminKubeconfig: "/etc/kubernetes/admin.conf",
  kubeletKubeconfig: "/etc/kubernetes/kubelet.conf",
  caCertificate: "/etc/kubernetes/pki/ca.crt",
  /** In kubeadm's PKI directory, because every API server mounts it and a demotion wipes it. */
  secretsEncryption: "/etc/kubernetes/pki/secrets-encryption.yaml",
  etcdPki: "/etc/kubernetes/pki/etcd",
  etcdDirectory: "/var/lib/etcd",
  kubeletDirectory: "/var/lib/kubelet",
  /** The kubelet's drop-in directory. It holds the resources that are reserved for SLURM jobs and withheld from pods. */
  kubeletAdditions: "/var/lib/cluster-os/kubelet.conf.d",
} as const;

/** The archive of former control-plane state, with one directory per event. It is for administrators and is never read back. */
export const ARCHIVE_DIRECTORY = "/var/lib/cluster-os/set-aside";

/** The systemd units that the driver manages. */
export const UNITS = {
  containerd: "containerd.service",
  images: "cluster-os-images.service",
  balancer: "cluster-os-balancer.service",
  kubelet: "kubelet.service",
} as const;

/** The control plane's static pods, in the order in which a demotion stops them: etcd stops after its clients. */
export const CONTROL_PLANE_PODS = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "etcd",
] as const;

/** Labels of a server's Node, as kubeadm sets them. */
export const LABELS_OF_SERVERS = [
  "node-role.kubernetes.io/control-plane",
  "node.kubernetes.io/exclude-from-external-load-balancers",
] as const;

/**
 * etcd's timing in milliseconds. The election timeout is above etcd's default of 1000, because servers also run jobs and a needless
 * election delays every write. It is far below k3s's 5000, because a write in progress when the leader dies waits for 5 s and two
 * elections. Heartbeats are most of an idle etcd's work; etcd requires at least five per election timeout.
 */
const ETCD_TIMING_MS = { "heartbeat-interval": 250, "election-timeout": 1500 } as const;

/** etcd's database quota in bytes, set explicitly to etcd's default. Above it, etcd rejects writes. */
export const ETCD_QUOTA_BYTES = 2 * 1024 ** 3;

/**
 * etcd's quota and automatic compaction. API servers compact revisions older than five minutes, but they record that in etcd, so
 * they cannot compact once it is full.
 */
const ETCD_SPACE = {
  "quota-backend-bytes": String(ETCD_QUOTA_BYTES),
  "auto-compaction-mode": "periodic",
  "auto-compaction-retention": "30m",
} as const;

/** Returns etcd's options. They are the same on all members. */
export function etcdOptions(timeouts: Timeouts): Readonly<Record<string, string>> {
  const times = Object.entries(ETCD_TIMING_MS).map(([name, ms]) => [name, String(timeouts.ms(ms))]);
  return { ...(Object.fromEntries(times) as Record<string, string>), ...ETCD_SPACE };
}
