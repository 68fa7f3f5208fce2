/** The one list of problems that `status` prints, as text and as JSON. */
import { describePc, plainLine, type ClusterProblem, type ClusterStatus } from "@cluster-os/api";
import { quantity } from "@cluster-os/std";
import type { Observation } from "../../cluster/hosts.ts";

/** An observation with the host's last known node name, for when it does not respond. */
export interface NamedObservation extends Observation {
  readonly lastName: string | undefined;
}

export interface Findings {
  readonly problems: readonly ClusterProblem[];
  readonly notices: readonly ClusterProblem[];
}

/** The cluster works despite these, and they do not end with a recovery. */
const NOTICES = [
  "unclean-boot",
  "network-change-undone",
  "path-too-narrow",
  "foreign-tag",
  "node-left",
  "ingress-rejected",
];

/** Merges what the queried hosts and the servers report. Each message is complete, and names its node. */
export function collectFindings(
  seen: readonly NamedObservation[],
  cluster: ClusterStatus | undefined,
  { program, others }: { readonly program: string; readonly others: readonly ClusterProblem[] },
): Findings {
  const nodes = new Map(cluster?.nodes.map((node) => [node.name, node]));
  const ofHosts = seen.flatMap((one) =>
    nodes.get(one.lastName ?? "")?.status === "left" ? departure(one, program) : hostProblems(one, program),
  );
  const reported = (cluster?.problems ?? [])
    .filter(({ kind, node }) => !ofHosts.some((own) => own.kind === kind && own.node === node))
    .map((one) => (one.node === undefined ? one : { ...one, message: `${one.node}: ${one.message}` }));
  const ofCluster = cluster ? [...failedNodes(seen, cluster), ...quorumProblems(cluster)] : [];
  const all = [...ofHosts, ...ofCluster, ...reported, ...others].map((one) => {
    const pc = describePc(nodes.get(one.node ?? "") ?? {});
    return { ...one, message: `${plainLine(one.message, 2000)}${pc && ` [${pc}]`}` };
  });
  // Before a cluster exists, a node with another join key may be the one that is missing.
  const isNotice = ({ kind }: ClusterProblem): boolean =>
    NOTICES.includes(kind) && cluster?.clusterId !== undefined;
  return {
    problems: all.filter((one) => !isNotice(one)),
    notices: [...(cluster?.notices ?? []), ...all.filter(isNotice)],
  };
}

/** Returns the text that replaces an operator's report, if the servers cannot confirm that report. */
export function doubtOf(cluster: ClusterStatus | undefined, service: "storage" | "hub"): string | undefined {
  const { state, summary } = cluster?.services?.[service] ?? {};
  if (state === "unknown" || state === "not-responding") return summary && plainLine(summary);
  return hasProblem(cluster, "status-unknown", "api-down") ? "unknown (no current report)" : undefined;
}

export function hasProblem(cluster: ClusterStatus | undefined, ...kinds: readonly string[]): boolean {
  return cluster?.problems?.some(({ kind }) => kinds.includes(kind)) === true;
}

function hostProblems(observation: NamedObservation, program: string): readonly ClusterProblem[] {
  const { machine, isRunning, status, statusError, lastName: node } = observation;
  const called = node === undefined ? machine : `${machine} (${node})`;
  if (!isRunning)
    return [
      { kind: "machine-off", node, message: `${called} is off; start it: ${program} start ${machine}` },
    ];
  const silent = `${called} is not responding: ${statusError ?? "no reason given"}`;
  if (status === undefined) return [{ kind: "bootstrap-silent", node, message: silent }];
  return status.problems.map(({ kind, message }) => ({ kind, node, message: `${called}: ${message}` }));
}

function departure({ machine, lastName: node }: NamedObservation, program: string): ClusterProblem {
  const message = `${machine} (${node}) has left the cluster; bring it back: ${program} join ${machine}`;
  return { kind: "node-left", node, message };
}

function failedNodes(seen: readonly NamedObservation[], { nodes }: ClusterStatus): readonly ClusterProblem[] {
  const off = new Set(seen.filter(({ isRunning }) => !isRunning).map(({ lastName }) => lastName));
  return nodes
    .filter(({ status }) => status !== "healthy" && status !== "left")
    .map(({ name, status, isUnseen }) => {
      const what = isUnseen
        ? `${name} has not responded since the restart`
        : `the others see ${name} as ${status}`;
      return {
        kind: "node-down",
        node: name,
        message: `${what}${off.has(name) ? ", because it is off" : ""}`,
      };
    });
}

function quorumProblems({ controlPlane: { voters } }: ClusterStatus): readonly ClusterProblem[] {
  const healthy = voters.filter((voter) => voter.healthy).length;
  if (voters.length === 0 || healthy === voters.length) return [];
  const majority = Math.floor(voters.length / 2) + 1;
  const spare = healthy - majority;
  if (spare < 0) {
    const message = `only ${healthy} of ${voters.length} voters are healthy and ${quantity(majority, "is", "are")} needed: etcd has no quorum, and the API rejects writes`;
    return [{ kind: "no-quorum", message }];
  }
  const more = spare === 0 ? "one more failure would stop the API" : `it tolerates ${spare} more`;
  const message = `${healthy} of ${voters.length} voters are healthy: etcd has quorum; ${more}`;
  return [{ kind: "etcd-unhealthy", message }];
}
