import type { Problem } from "@cluster-os/api";
import type { Diagnostic } from "@cluster-os/formation";
import { nodeName, type NodeId } from "@cluster-os/identity";

interface VersionedMember {
  readonly nodeId: NodeId;
  readonly status: string;
  readonly description?: { readonly version: string } | undefined;
}

/** Whether two versions are at most one minor release apart. X.0 follows the last minor release of X - 1. */
export function areCompatibleVersions(left: string, right: string): boolean {
  const [[major = 0, minor = 0] = [], [nextMajor = 0, nextMinor = 0] = []] = [left, right]
    .map((version) => version.split(".", 2).map(Number))
    .sort(([a = 0], [b = 0]) => a - b);
  return major === nextMajor ? Math.abs(nextMinor - minor) <= 1 : nextMajor === major + 1 && nextMinor === 0;
}

/** Failed members do not count: a dead server must be replaced whatever it ran. */
function distantMembers(own: string, members: readonly VersionedMember[]) {
  return members.flatMap(({ nodeId, status, description: { version } = { version: own } }) =>
    ["alive", "suspect"].includes(status) && version !== own && !areCompatibleVersions(own, version)
      ? { nodeId, version }
      : [],
  );
}

/** Names the members that still gossip with this node, but whose version is too far from `own`. */
export function versionProblems(own: string, members: readonly VersionedMember[]): readonly Problem[] {
  return distantMembers(own, members).map(({ nodeId, version }) => ({
    kind: "incompatible-version",
    message: `${nodeName(nodeId)} runs Cluster-OS ${version}, more than one release from this node's ${own}. Upgrade the older node.`,
  }));
}

export interface VersionsObserved {
  readonly own: string;
  readonly servers: readonly NodeId[];
  readonly members: readonly VersionedMember[];
  readonly diagnostics: readonly Diagnostic[];
}

/** Why autopilot must wait. A running server with an incompatible version can look dead. */
export function versionBlocker({ own, servers, members, diagnostics }: VersionsObserved): string | undefined {
  const unreadable = diagnostics.filter((diagnostic) => diagnostic.kind === "incompatible-version");
  const server = [...unreadable, ...distantMembers(own, members)].find(({ nodeId }) =>
    servers.includes(nodeId),
  );
  return server && `the server ${nodeName(server.nodeId)} runs the incompatible version ${server.version}`;
}
