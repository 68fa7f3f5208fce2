/** Which versions a cluster can be upgraded to, and through which others. */
import { compareVersions, parseVersion, type EtcdMemberStatus } from "@cluster-os/kubernetes";
import type { RolloutNode } from "../nodes.ts";

/** From the Kubernetes version `from` on, etcd has a minor version whose rolling upgrade needs `needs` on every member. */
const ETCD_PREREQUISITES = [{ from: "v1.37.0", needs: "3.6.11", via: "v1.36" }] as const;

export type UpgradePath =
  /** The minor versions that must come before the wanted one, in order, for example "v1.35". */
  { readonly via: readonly string[] } | { readonly problem: string };

/**
 * Kubernetes upgrades one minor version at a time, and cannot be downgraded (https://kubernetes.io/releases/version-skew-policy/).
 * A worker that was offline goes directly to the servers' version, or to the one to which an upgrade has `started`.
 */
export function upgradePath(
  wanted: string,
  present: readonly Pick<RolloutNode, "name" | "role" | "version">[],
  started = "",
): UpgradePath {
  const to = parseVersion(wanted);
  if (!to) return { problem: `"${wanted}" is not a Kubernetes version` };
  let [oldest, newestServer] = [to.minor, parseVersion(started)?.minor ?? 0];
  for (const { name, role, version } of present) {
    const from = parseVersion(version);
    if (!from) return { problem: `${name} reports "${version}", which is not a Kubernetes version` };
    if (compareVersions(version, wanted) > 0)
      return {
        problem: `${version} already runs on ${name}, and Kubernetes cannot be downgraded to ${wanted}`,
      };
    if (from.major !== to.major)
      return {
        problem: `${version} runs on ${name}, and this release cannot upgrade to another major version`,
      };
    oldest = Math.min(oldest, from.minor);
    if (role === "server") newestServer = Math.max(newestServer, from.minor);
  }
  const first = Math.max(oldest + 1, newestServer);
  const length = Math.max(to.minor - first, 0);
  return { via: Array.from({ length }, (_, at) => `v${to.major}.${first + at}`) };
}

/** Returns the version that all servers run, if a worker runs an older one. */
export function versionForOlderWorkers(
  nodes: readonly Pick<RolloutNode, "role" | "version">[],
): string | undefined {
  const [wanted, ...others] = new Set(
    nodes.filter(({ role }) => role === "server").map(({ version }) => version),
  );
  if (wanted === undefined || others.length > 0) return undefined;
  return nodes.some(({ version }) => version !== "" && compareVersions(version, wanted) < 0)
    ? wanted
    : undefined;
}

/** Returns why the running etcd members cannot be upgraded to the etcd of this Kubernetes version, if they cannot. */
export function etcdProblem(
  wanted: string,
  members: readonly Pick<EtcdMemberStatus, "name" | "version">[],
): string | undefined {
  for (const { from, needs, via } of ETCD_PREREQUISITES) {
    if (compareVersions(wanted, from) < 0) continue;
    // A member without a version is unhealthy, which holds the upgrade back anyway.
    const old = members.find(({ version }) => version && compareVersions(`v${version}`, `v${needs}`) < 0);
    if (old)
      return `${wanted} needs etcd ${needs} or later on every server, but ${old.name} runs ${old.version}; first upgrade with this release's package of ${via}`;
  }
  return undefined;
}
