/** The kubelet's kubeconfig in each Kubernetes distribution. It is the only kubeconfig that a worker has. */
export const KUBELET_KUBECONFIGS = {
  kubeadm: "/etc/kubernetes/kubelet.conf",
  k3s: "/var/lib/rancher/k3s/agent/kubelet.kubeconfig",
} as const;
