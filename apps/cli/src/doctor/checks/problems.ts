import { finding, type Finding, type FindingKind } from "../catalogue.ts";
import type { MachineFacts } from "../facts.ts";

/** What bootstrap says of itself, by the word it says it with. */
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

export function checkProblems(facts: MachineFacts): readonly Finding[] {
  const { status, silence } = facts;
  if (!status)
    return [finding("bootstrap-silent", silence ?? "cluster-os-bootstrap is not responding on this node")];
  return status.problems.flatMap(({ kind, message }) => {
    // Said by the clocks themselves, with figures.
    if (kind === "clock-skew") return [];
    // Somebody else's machines on the network are not this cluster's trouble once it is one.
    const isNeighbour = kind === "foreign-tag" && status.clusterId !== undefined;
    // Bootstrap has the mesh send smaller packets, so nothing stalls any more.
    const isMild = isNeighbour || kind === "path-too-narrow";
    return [finding(KINDS[kind] ?? "other", message, isMild ? { severity: "warning" } : {})];
  });
}
