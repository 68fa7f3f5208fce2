import { parseVersion, type KubernetesVersion } from "@cluster-os/kubernetes";

/**
 * Returns the nodes whose Kubernetes minor version is older than that of the newest server. kubeadm on such a node cannot join
 * the control plane (kubernetes.io, "Version Skew Policy"). `kubelets` maps node names to versions; unparsable ones are ignored.
 */
export function outdatedNodes(
  kubelets: ReadonlyMap<string, string>,
  servers: readonly string[],
): ReadonlySet<string> {
  const minorOf = ({ major, minor }: KubernetesVersion): number => major * 1000 + minor;
  const minors = new Map<string, number>();
  for (const [name, text] of kubelets) {
    const version = parseVersion(text);
    if (version) minors.set(name, minorOf(version));
  }
  const newest = Math.max(...servers.map((name) => minors.get(name) ?? -Infinity));
  return new Set([...minors].flatMap(([name, minor]) => (minor < newest ? [name] : [])));
}
