import { join } from "node:path";
import { IMAGES_DIRECTORY, KUBELET_KUBECONFIGS } from "@cluster-os/api";

/** Where a distribution's containerd is, and how it is configured. */
export interface Runtime {
  readonly ctr: readonly [string, ...string[]];
  /** containerd's data. */
  readonly root: string;
  /** containerd reads the hosts.toml files in here at each pull. */
  readonly hostsDirectory: string;
  readonly stateDirectory: string;
  /** The unit to restart when proxy.env changes. The k3s driver does that itself, one server at a time. */
  readonly unit?: string;
  /** k3s passes variables with this prefix to containerd alone. */
  readonly variablePrefix: string;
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
      variablePrefix: "CONTAINERD_",
      kubeletKubeconfig: KUBELET_KUBECONFIGS.k3s,
    };
  return {
    ctr: ["ctr"],
    root: "/var/lib/containerd",
    hostsDirectory: "/etc/containerd/certs.d",
    stateDirectory: IMAGES_DIRECTORY,
    unit: "containerd.service",
    variablePrefix: "",
    kubeletKubeconfig: KUBELET_KUBECONFIGS.kubeadm,
  };
}

/** Moves the runtime's settings under `root`. No unit reads them there, so none is restarted. */
export function runtimeUnder(root: string, runtime: Runtime): Runtime {
  if (root === "/") return runtime;
  const { unit: _unit, hostsDirectory, stateDirectory, ...rest } = runtime;
  return { ...rest, hostsDirectory: join(root, hostsDirectory), stateDirectory: join(root, stateDirectory) };
}
