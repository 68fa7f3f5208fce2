import { supportWarnings, type Component, type Versions } from "@cluster-os/api/end-of-support";
import type { Host } from "./hosts.ts";
import { readFrom } from "./read.ts";

const NODE = "/usr/lib/cluster-os/bin/node";
/** The first readable file counts. k3s runs its packaged version from its next start, and only root can read its record. */
const KUBERNETES_VERSIONS = [
  "/usr/lib/cluster-os/kubernetes/running/version",
  "/var/lib/cluster-os/kubernetes/k3s/running-version",
  "/usr/lib/cluster-os/k3s/version",
];

export const SUPPORT_REMEDIES: Readonly<Record<Component, string>> = {
  kubernetes: "run `cluster-os upgrade kubernetes FILE.deb` with the package of the next minor version",
  node: "upgrade to a Cluster-OS release with a newer Node.js",
  debian: "move to a Cluster-OS release for a newer Debian",
};

/** Reads the versions that a node runs. A host without the package cluster-os, such as a lab host, has none. */
export async function readRunningVersions(host: Host): Promise<Versions> {
  const [node, kubernetes, system = ""] = await Promise.all([
    readFrom(host, [NODE, "--version"]),
    // cat fails on missing files, but still prints the others.
    readFrom(host, ["cat", ...KUBERNETES_VERSIONS], true),
    readFrom(host, ["cat", "/etc/os-release"]),
  ]);
  if (node === undefined) return {};
  return {
    kubernetes: kubernetes?.split("\n")[0],
    node: node.trim(),
    debian: /^ID="?debian"?$/m.test(system) ? /^VERSION_ID="?(\d+)/m.exec(system)?.[1] : undefined,
  };
}

/** The part of `status` about ends of support, with one line for each warning. */
export async function describeSupport(host: Host | undefined, nowMs: number): Promise<string> {
  return supportWarnings(host ? await readRunningVersions(host) : {}, nowMs)
    .map(({ component, message }) => `Warning: ${message}; ${SUPPORT_REMEDIES[component]}\n`)
    .join("");
}
