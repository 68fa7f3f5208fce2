import { describePc, plainLine } from "@cluster-os/api";
import { finding, type Finding, type FindingKind } from "../catalogue.ts";
import type { HostFacts } from "../facts.ts";

/** Maps the kinds of bootstrap's problems to findings. */
const KINDS: Readonly<Record<string, FindingKind>> = {
  "foreign-tag": "other-join-key",
  "no-join-key": "no-join-key",
  "other-cluster": "other-cluster",
  "duplicate-identity": "duplicate-identity",
  "identity-yielded": "identity-yielded",
  "firewall-failed": "firewall-failed",
  "state-unwritable": "state-unwritable",
  "incompatible-version": "incompatible-version",
  "cannot-join": "cannot-join",
  "etcd-full": "etcd-full",
  "path-too-narrow": "path-too-narrow",
  "address-plan-overlap": "address-plan-overlap",
};

export function checkProblems(facts: HostFacts): readonly Finding[] {
  const { status, statusError } = facts;
  if (!status)
    return [
      finding("bootstrap-silent", statusError ?? "cluster-os-bootstrap is not responding on this node"),
    ];
  return status.problems.flatMap(({ kind, message }) => {
    // checkClock reports this, with the offsets.
    if (kind === "clock-skew") return [];
    // Once the cluster has formed, unrelated nodes on the network do not affect it.
    const isNeighbour = kind === "foreign-tag" && status.clusterId !== undefined;
    // Bootstrap has lowered the mesh's packet size, so transfers no longer stall.
    const isMild = isNeighbour || kind === "path-too-narrow" || kind === "unclean-boot";
    return [finding(KINDS[kind] ?? "other", message, isMild ? { severity: "warning" } : {})];
  });
}

/** On a server, reports the other nodes that cannot join. */
export function checkJoins({ status, cluster }: HostFacts): readonly Finding[] {
  if (status?.role !== "server") return [];
  return (cluster?.problems ?? [])
    .filter(({ kind, node }) => ["cannot-join", "kubernetes-version"].includes(kind) && node !== status.name)
    .map(({ node, message }) => {
      const pc = describePc(cluster?.nodes.find(({ name }) => name === node) ?? {});
      return finding("cannot-join", plainLine(`${node}${pc && ` [${pc}]`}: ${message}`, 2000));
    });
}

/** On a server, reports the shares that do not work on a node. */
export function checkMounts({ cluster }: HostFacts): readonly Finding[] {
  return (cluster?.problems ?? [])
    .filter(({ kind }) => kind === "mount-unavailable")
    .map(({ node, message }) => finding("mount-unavailable", plainLine(`${node}: ${message}`, 2000)));
}
