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
    const isMild = isNeighbour || kind === "path-too-narrow";
    return [finding(KINDS[kind] ?? "other", message, isMild ? { severity: "warning" } : {})];
  });
}
