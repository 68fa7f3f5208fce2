import { IMAGES_DIRECTORY } from "@cluster-os/api";

/** Where a distribution's containerd is, and how it is configured. */
export interface Runtime {
  readonly ctr: readonly [string, ...string[]];
  /** containerd's data. */
  readonly root: string;
  /** containerd reads the hosts.toml files in here at each pull. */
  readonly hostsDirectory: string;
  readonly stateDirectory: string;
  /** The units that read proxy.env in the state directory. */
  readonly units: readonly string[];
  /** k3s passes variables with this prefix to containerd alone. */
  readonly variablePrefix: string;
  /** Whether restarting the units also restarts etcd and the API server. */
  readonly hostsControlPlane: boolean;
  readonly kubeletKubeconfig: string;
}

const K3S_AGENT = "/var/lib/rancher/k3s/agent";

export function runtimeOf(distribution: string): Runtime {
  if (distribution === "k3s")
    return {
      ctr: ["k3s", "ctr"],
      root: `${K3S_AGENT}/containerd`,
      hostsDirectory: `${K3S_AGENT}/etc/containerd/certs.d`,
      stateDirectory: IMAGES_DIRECTORY,
      units: ["k3s.service", "k3s-agent.service"],
      variablePrefix: "CONTAINERD_",
      hostsControlPlane: true,
      kubeletKubeconfig: `${K3S_AGENT}/kubelet.kubeconfig`,
    };
  return {
    ctr: ["ctr"],
    root: "/var/lib/containerd",
    hostsDirectory: "/etc/containerd/certs.d",
    stateDirectory: IMAGES_DIRECTORY,
    units: ["containerd.service"],
    variablePrefix: "",
    hostsControlPlane: false,
    kubeletKubeconfig: "/etc/kubernetes/kubelet.conf",
  };
}
