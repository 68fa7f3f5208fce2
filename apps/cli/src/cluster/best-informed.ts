import type { NodeStatus } from "@cluster-os/api";
import type { Host, Observation } from "./hosts.ts";

/** Problems that mark a node that is no longer a member, and so has a stale view of the cluster. */
const EXCLUDED_KINDS: readonly string[] = ["revoked", "identity-yielded"];

/** Picks the best-informed host: a running server, otherwise a member, otherwise any that responds. */
export function pickBestInformed(
  hosts: readonly Host[],
  observations: readonly Observation[],
): Host | undefined {
  const [best] = observations
    .flatMap(({ machine, status }) => (status === undefined ? [] : [{ name: machine, rank: rank(status) }]))
    .sort((left, right) => right.rank - left.rank);
  return hosts.find(({ name }) => name === best?.name);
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
