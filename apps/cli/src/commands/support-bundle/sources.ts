import { kubectlCommand } from "../../cluster/kubectl.ts";
import { REPORT_PATH } from "../selftest/results.ts";

/** The command whose output becomes each file. None reads a key, a Secret, a process's arguments or a path under /home. */
export type Sources = Readonly<Record<string, readonly string[]>>;

const journal = (...args: string[]): string[] => [
  "journalctl",
  "--no-pager",
  "--no-hostname",
  "--output=short-iso-precise",
  "--lines=3000",
  ...args,
];
const units = (...names: string[]): string[] => journal(...names.map((name) => `--unit=${name}`));
const shell = (script: string): string[] => ["sh", "-c", script];
/** The patterns match NAMESPACE_POD. A pod that runs on another node is not an error. */
const podLogs = (...pods: string[]): string[] => {
  const files = pods.map((pod) => `/var/log/pods/${pod}/*/*.log`).join(" ");
  return shell(`for file in ${files}; do [ ! -e "$file" ] || tail -v -n 150 "$file"; done`);
};
const get = (...args: string[]): readonly string[] =>
  kubectlCommand(["get", ...args, "--request-timeout=20s"]);

export const NODE_SOURCES: Sources = {
  "status.txt": ["cluster-os", "status"],
  "doctor.txt": ["cluster-os", "doctor"],
  "selftest.txt": shell(`cat ${REPORT_PATH} 2>/dev/null || echo "No self-test has run on this node."`),
  "system.txt": shell(
    "date -Is; uname -a; cat /etc/os-release; uptime; free -m; df -h / /var/lib; lsblk; cat /proc/mounts",
  ),
  "packages.txt": ["dpkg-query", "--show"],
  "units.txt": ["systemctl", "list-units", "--all", "--no-pager", "--type=service,timer"],
  "network.txt": shell("ip address; ip route; ss -lntu; chronyc -n sources; nft list table inet cluster_os"),
  "bootstrap.log": units("cluster-os-bootstrap"),
  "node-agent.log": units("cluster-os-node-agent"),
  "cluster-os.log": units("cluster-os-*"),
  "kubernetes.log": units("kubelet", "containerd", "*k3s*"),
  "slurm.log": units("slurmd", "munge", "sackd", "cluster-os-slurm*"),
  "network.log": units("systemd-networkd", "NetworkManager", "iwd", "chrony"),
  "kernel.log": journal("_TRANSPORT=kernel"),
  // From the files, because the API may be what is broken.
  "system-pods.log": podLogs("kube-system_*", "cluster-os_*", "jupyterhub_hub-*", "jupyterhub_proxy-*"),
};

/** Run on one server. */
export const CLUSTER_SOURCES: Sources = {
  "nodes.json": get("clusternodes,nodes", "--output=json"),
  "settings.json": get("clusterconfigurations,slurmclusters,sharedfilesystems,jupyterhubs", "--output=json"),
  "objects.txt": get("clusterusers,softwareenvironments,persistentvolumes"),
  "workloads.txt": get("pods,services,leases", "--all-namespaces", "--output=wide"),
  "events.txt": get("events", "--all-namespaces"),
  "slurm.txt": shell("sinfo --Node --long && scontrol show config"),
};
