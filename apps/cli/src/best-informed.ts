import type { NodeStatus } from "@cluster-os/api";
import type { Machine, Observation } from "./machines.ts";

/** Problems that mark a node that is no longer a member, and so has a stale view of the cluster. */
const EXCLUDED_KINDS: readonly string[] = ["revoked", "identity-yielded"];

/** Picks the best-informed machine: a running server, otherwise a member, otherwise any that responds. */
export function pickBestInformed(
  machines: readonly Machine[],
  observations: readonly Observation[],
): Machine | undefined {
  const [best] = observations
    .flatMap(({ machine, status }) => (status === undefined ? [] : [{ name: machine, rank: rank(status) }]))
    .sort((left, right) => right.rank - left.rank);
  return machines.find(({ name }) => name === best?.name);
}

/** Whether the node is still a member of its cluster, as far as it knows. */
export function isMember({ clusterId, problems }: NodeStatus): boolean {
  return clusterId !== undefined && !problems.some(({ kind }) => EXCLUDED_KINDS.includes(kind));
}

/** Whether a server is about to be ready. Bootstrap reports `starting` while its API server fails the readiness check. */
export function hasStartingServer(observations: readonly Observation[]): boolean {
  return observations.some(
    ({ status }) => status?.role === "server" && status.kubernetes.state === "starting" && isMember(status),
  );
}

function rank(status: NodeStatus): number {
  return (
    Number(isMember(status)) * 4 + Number(status.role === "server") * 2 + Number(status.lifecycle === "serve")
  );
}
